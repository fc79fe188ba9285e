/**
 * A send that is refused as a whole is listed as one transfer of its total from the first source. As in events, only a
 * caller who may read all payers or all payees sees that total. The row lacks those accounts, so they come from the log.
 */
import { payeesOf, payersOf } from '../../ledger/splits/split';
import { type PastTransfer, type PastTransfersQuery } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { accountObject } from '../../security/permissions/objects';
import { type CallContext } from '../call-context';
import { NearbyRecords } from '../events/nearby-records';

type Reader = Pick<CallContext, 'access' | 'budget'>;

export function mayListRefusals({ results }: PastTransfersQuery): boolean {
  return results?.some((result) => result !== 'ok') ?? true;
}

/** A real transfer can also have the id of its transaction. Only the log tells the two apart. */
export function mayBeRefusedSend({ id, group, result }: PastTransfer): boolean {
  return id === group && result !== 'ok';
}

/** Empties the amount if it is a total that the caller may not see. */
export async function withReadableTotal(ledger: Ledger, past: PastTransfer, caller: Reader): Promise<PastTransfer> {
  return !mayBeRefusedSend(past) || (await maySeeTotal(ledger, past, caller)) ? past : { ...past, amount: '' };
}

async function maySeeTotal(ledger: Ledger, past: PastTransfer, { access, budget }: Reader): Promise<boolean> {
  const { grants } = access;
  const mayRead = (name: string): boolean => grants.allows('read', accountObject('read', past.ledger, name));
  // A row without a payer is listed only for the payee, and a row has a payee only if there is no other.
  if (past.debitHandle === 0 || (past.creditAccount !== '' && mayRead(past.creditAccount))) return true;
  if (grants.allowsPrefix('read', accountObject('read', past.ledger, ''))) return true;
  const record = await new NearbyRecords(ledger, past.logPartition ?? 0, [], budget).at(past.offset);
  // Once retention has dropped the record, only the sender is known to be entitled to the total.
  if (!record) return past.subject === access.caller.subject;
  if (record.command.kind !== 'split') return true;
  const { request } = record.command;
  if (!request) return true;
  return payersOf(request.order).every(mayRead) || payeesOf(request.order).every(mayRead);
}
