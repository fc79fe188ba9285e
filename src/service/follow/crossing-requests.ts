/**
 * A request between two partitions has no record of its own kind, only steps. This finds the step that reports its result
 * in each partition, so that a filter by command selects the same requests with any number of partitions.
 */
import { type AccountRef } from '../../ledger/codecs/command-codec';
import { ResultCode } from '../../ledger/commands/result-codes';
import { FIRST_DECIDED_START } from '../../ledger/commands/round-commands';
import { meaningOf } from '../../ledger/records/record-roles';
import { type LogRecord, type Outcome, withAmountHeld } from '../../ledger/records/record-value';
import { type LogRecordView } from '../../group/node-port';
import { type NearbyRecords } from '../events/nearby-records';
import { contentOf } from './record-content';

export interface CrossingRequest {
  /** The command that the request would have in a single partition. */
  readonly command: 'transfer' | 'expire_hold';
  readonly side: 'payer' | 'payee';
  /** On the payee's side, if the step names the payer. */
  readonly payer?: AccountRef | undefined;
}

/** @param batchTime see `meaningOf` */
export function crossingRequestOf({ command, outcome }: LogRecord, batchTime: number): CrossingRequest | undefined {
  if (!command || !outcome || outcome.result === ResultCode.TRANSFER_UNDER_WAY) return undefined;
  const { tag } = meaningOf(command.kind, outcome, batchTime);
  // A repeated start is a caller's retry, but any other repeated step is a leader's.
  if (tag !== 'applied' && tag !== 'refused' && !(tag === 'retry' && command.kind === 'start_crossing'))
    return undefined;
  switch (command.kind) {
    case 'start_crossing':
      return { command: 'transfer', side: 'payer' };
    case 'decide_crossing':
      // The decision about a whole transaction of older rules has no accounts, and the payers' own decisions follow.
      return outcome.debitHandle === 0 ? undefined : { command: 'transfer', side: 'payer' };
    case 'reserve_crossing':
      if (tag === 'applied' && !command.settles) return undefined;
      return { command: 'transfer', side: 'payee', payer: command.transfer.debit };
    case 'settle_crossing':
      return command.posts ? { command: 'transfer', side: 'payee' } : undefined;
    case 'resolve_crossing':
      return { command: command.transfer ? 'transfer' : 'expire_hold', side: 'payee', payer: command.transfer?.debit };
    default:
      return undefined;
  }
}

/**
 * Makes the selected steps stand for their whole requests, so that their amounts add up as with one partition. A decision
 * gets the amount that stays on hold, and the payee's step is left out if the reader also gets the payer's.
 */
export async function asWholeRequests(
  records: readonly LogRecordView[],
  nearby: NearbyRecords,
  filter: { selectsPayerOf(outcome: Outcome): boolean },
): Promise<readonly LogRecordView[]> {
  const requests: LogRecordView[] = [];
  for (const record of records) {
    const { command, outcome } = contentOf(record) ?? {};
    if (command?.kind === 'decide_crossing' && outcome) {
      // A payment or a refusal releases only what its own start has held.
      const held = outcome.amountReleased > 0n ? 0n : (await nearby.at(command.start))?.outcome.amountHeld;
      requests.push({ ...record, value: withAmountHeld(record.value, held ?? 0n) });
      continue;
    }
    const lacksPayer =
      command?.kind === 'settle_crossing' || (command?.kind === 'resolve_crossing' && !command.transfer);
    const payerSide =
      lacksPayer && command.start < FIRST_DECIDED_START ? await nearby.at(command.start, command.from) : undefined;
    if (!payerSide || !filter.selectsPayerOf(payerSide.outcome)) requests.push(record);
  }
  return requests;
}
