/** Summarizes a delivery for reads, which must show a round from its commit point on, even where it has not arrived. */
import { iterateChunks } from '../../log/chunk';
import { allIdsOf } from '../commands/access-set';
import { decodeCommands } from '../codecs/command-codec';
import { type AccountRef } from '../commands/commands';
import { accessOf } from '../commands/definitions';
import { formatAccountRef, formatId } from '../commands/identifiers';
import { ResultCode } from '../commands/result-codes';
import { type Delivery, type DecidedEffect } from '../commands/round-commands';
import { invariant } from '../invariant';
import { kindOf, movesMoney } from '../tables/cross-transfer-table';
import { type LedgerTable } from '../tables/ledger-table';
import { inTransitAccountName, usualInTransitName } from './in-transit-accounts';

/** What a delivery adds to the totals of an account. */
export interface BalanceChange {
  debitsPosted: bigint;
  creditsPosted: bigint;
  debitsPending: bigint;
  creditsPending: bigint;
  version: number;
}

export interface DeliveredChanges extends Pick<Delivery, 'number' | 'mayOpenAccounts'> {
  /** The changes by account name, or by `inTransitKey`. */
  readonly balances: Map<string, BalanceChange>;
  /** The accounts that a command opens, updates or may overdraw. */
  readonly updatedAccounts: Set<string>;
  /** The canonical ids of the transfers and transactions that the delivery stores or changes. */
  readonly ids: Set<string>;
}

/** No account name has U+0000, so this key differs from the name of a user's account that has taken a reserved name. */
export function inTransitKey(name: string): string {
  return `\0${usualInTransitName(name)}`;
}

const cache = new WeakMap<Delivery, DeliveredChanges>();

export function changesOf(delivery: Delivery, ledgers: LedgerTable): DeliveredChanges {
  const { partition, number, mayOpenAccounts, chunks } = delivery;
  const cached = cache.get(delivery);
  if (cached) return cached;
  const changes: DeliveredChanges = {
    number,
    mayOpenAccounts,
    balances: new Map(),
    updatedAccounts: new Set(),
    ids: new Set(),
  };
  const [header, ...records] = iterateChunks(chunks).flatMap(({ body }) => decodeCommands(body));
  invariant(header?.kind === 'apply_round', 'A delivery must begin with its effects.');
  for (const [i, record] of records.entries()) {
    const effect = header.effects[i] as DecidedEffect;
    const command = ('transfer' in record ? record.transfer : undefined) ?? record;
    const access = accessOf([command]);
    for (const id of allIdsOf(access)) changes.ids.add(formatId(id));
    if (effect.result !== ResultCode.OK || command.kind === 'split') continue;
    if (command.kind !== 'transfer' && command.kind !== 'refer') {
      for (const { account } of access.accounts) changes.updatedAccounts.add(formatAccountRef(account));
      continue;
    }
    const nameOf = (account: AccountRef | undefined, other: number | false): string =>
      other === false
        ? formatAccountRef(account as AccountRef)
        : inTransitKey(inTransitAccountName(partition, other, ledgers.byNumber(effect.ledger)?.code ?? ''));
    if (command.force && command.debit) changes.updatedAccounts.add(formatAccountRef(command.debit));
    const posted = movesMoney(kindOf(command)) ? effect.moved : 0n;
    const payer = countChange(changes, nameOf(command.debit, 'oldest' in record && record.from));
    const payee = countChange(changes, nameOf(command.credit, record.kind === 'start_crossing' && record.to));
    payer.debitsPosted += posted;
    payer.debitsPending += effect.pending;
    payee.creditsPosted += posted;
    payee.creditsPending += effect.pending;
  }
  cache.set(delivery, changes);
  return changes;
}

function countChange({ balances }: DeliveredChanges, name: string): BalanceChange {
  const change = balances.get(name) ?? {
    debitsPosted: 0n,
    creditsPosted: 0n,
    debitsPending: 0n,
    creditsPending: 0n,
    version: 0,
  };
  change.version++;
  balances.set(name, change);
  return change;
}
