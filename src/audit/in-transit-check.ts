/**
 * Checks that the two in-transit accounts of each pair of partitions cancel out. An ordinary consistent read shows every
 * request as applied in both partitions or in neither, so it already leaves out what is in flight. It also reaches
 * partitions on other nodes, including nodes of older releases.
 */
import { NodeError } from '../errors/node-error';
import { type Consistency } from '../group/node-port';
import { type Imbalance } from '../ledger/audit/books-scan';
import { PARTITION_GUARANTEES_VERSION } from '../ledger/commands/versions';
import { inTransitAccountName } from '../ledger/participant/in-transit-accounts';
import { type AccountView, type LedgerReader, type LedgerView } from '../ledger/reader';
import { schemaOf } from '../projection/schema/union-schema';
import { type AuditContext, LINEARIZABLE, READ_TIMEOUT_MS } from './audit-context';
import { amountText, type Difference, MAX_REQUESTS } from './difference';

interface Pair {
  readonly ledger: LedgerView;
  /** In ascending order. Rules versions 3 and 4 also paid through the in-transit account of a partition with itself. */
  readonly partitions: readonly [number, number];
}

interface UnbalancedPair extends Pair {
  readonly sum: Imbalance;
}

const PAIRS_PER_READ = 32;
const MAX_UNBALANCED_PAIRS = 20;
const CONFIRMATIONS = 2;
const CONFIRMATION_PAUSE_MS = 250;
const ANY_STATE: Consistency = { level: 'STALE', maxStalenessMs: 0 };

/**
 * Rejects with a NodeError.
 * @param handles the in-transit accounts of the partition
 */
export async function checkInTransit(
  context: AuditContext,
  partition: number,
  handles: readonly number[],
): Promise<Difference[]> {
  const { ledger } = context;
  if (handles.length > 0 && ledger.reader.rulesVersion() < PARTITION_GUARANTEES_VERSION)
    throw new NodeError('RULES_TOO_OLD', 'Partitions can be read as one state only from rules version 4 on.');
  const differences: Difference[] = [];
  for (let at = 0; at < handles.length && differences.length < MAX_UNBALANCED_PAIRS; at += PAIRS_PER_READ) {
    if (at > 0) await context.pause();
    const reader = ledger.readerOf(partition);
    const pairs = handles.slice(at, at + PAIRS_PER_READ).flatMap((handle) => pairOf(reader, partition, handle));
    let unbalanced = await unbalancedOf(context, pairs, context.isFull ? LINEARIZABLE : ANY_STATE);
    const suspectedAt = new Map(
      unbalanced.flatMap(({ partitions }) => partitions.map((one) => [one, ledger.partition(one).position().offset])),
    );
    // A stale read stops waiting for a replica that lags, so only linearizable reads count as evidence.
    for (let i = 0; i < CONFIRMATIONS && unbalanced.length > 0; i++) {
      await context.pause(CONFIRMATION_PAUSE_MS);
      unbalanced = await unbalancedOf(context, unbalanced, LINEARIZABLE);
    }
    for (const pair of unbalanced) {
      const requests = context.isFull ? await oneSidedRequests(context, pair, suspectedAt) : [];
      differences.push(...differencesOf(pair, requests));
    }
  }
  return differences;
}

function pairOf(reader: LedgerReader, partition: number, handle: number): Pair[] {
  const account = reader.accountByHandle(handle);
  if (account === undefined) return [];
  const other = Number(account.name.split(':')[2]);
  return [{ ledger: account.ledger, partitions: [Math.min(partition, other), Math.max(partition, other)] }];
}

async function unbalancedOf(
  { ledger }: AuditContext,
  pairs: readonly Pair[],
  consistency: Consistency,
): Promise<UnbalancedPair[]> {
  const sums = (reader: LedgerReader): UnbalancedPair[] => pairs.map((pair) => ({ ...pair, sum: sumOf(reader, pair) }));
  const { value } = await ledger.read(consistency, READ_TIMEOUT_MS, sums);
  return value.filter(({ sum }) => sum.posted !== 0n || sum.held !== 0n);
}

function sumOf(reader: LedgerReader, { ledger, partitions: [low, high] }: Pair): Imbalance {
  const sum = { posted: 0n, held: 0n };
  const names = new Set([inTransitAccountName(low, high, ledger.code), inTransitAccountName(high, low, ledger.code)]);
  for (const name of names) {
    const account = inTransitAccount(reader, name);
    const balance = account && reader.balance(account.handle);
    if (!balance) continue;
    sum.posted += balance.posted;
    sum.held += balance.creditsPending - balance.debitsPending;
  }
  return sum;
}

/**
 * Before rules version 7, a user could take the name. The in-transit account then has a number after its name. It differs
 * from the user's account in being closed.
 */
function inTransitAccount(reader: LedgerReader, name: string): AccountView | undefined {
  let account = reader.account(name);
  for (let number = 2; account?.closed === false; number++) account = reader.account(`${name}:${number}`);
  return account;
}

function differencesOf({ ledger, partitions, sum }: UnbalancedPair, requests: readonly string[]): Difference[] {
  return (['posted', 'held'] as const).flatMap((kind): Difference[] => {
    if (sum[kind] === 0n) return [];
    // Each partition sums to zero, so the other accounts have the opposite of what is left in transit.
    const amount = amountText(-sum[kind], ledger);
    const message =
      `The ${kind} amounts that have passed between the partitions ${partitions.join(' and ')} sum to ${amount} in the ` +
      `ledger ${ledger.code}, instead of zero, so money has ${sum[kind] < 0n ? 'appeared' : 'vanished'}.`;
    return [{ cause: 'in_transit_unbalanced', ledger: ledger.code, partitions, amount, requests, message }];
  });
}

/**
 * Asks the projection for the transfers that only one of the two partitions has applied.
 * @param lastOffsets later records are left out, because their other side may still be in flight
 */
async function oneSidedRequests(
  context: AuditContext,
  { ledger: { code }, partitions: [low, high] }: Pair,
  lastOffsets: ReadonlyMap<number, number>,
): Promise<string[]> {
  const { ledger } = context;
  if (context.projection()?.state !== 'available') return [];
  // Soon after the horizon, the other side may have been retired.
  const onlyIn = (own: number, other: number): string => `
    SELECT c.id FROM ${schemaOf(own, ledger.partitionCount)}.crossings c
     WHERE (c.began_at < (SELECT ledger.retired_before()) + interval '1 hour') IS NOT TRUE
       AND c.ledger = $1 AND c.status = 'posted' AND c.ended_offset <= ${lastOffsets.get(own) ?? -1}
       AND CASE c.side WHEN 'payer' THEN c.payee_partition ELSE c.payer_partition END = ${other}
       AND NOT EXISTS (SELECT FROM ${schemaOf(other, ledger.partitionCount)}.crossings o
                        WHERE o.side <> c.side AND o.payer_partition = c.payer_partition
                          AND o.start_offset = c.start_offset AND o.id = c.id AND o.status = 'posted')`;
  const request = { sql: `${onlyIn(low, high)} UNION ${onlyIn(high, low)}`, parameters: [code], maxRows: MAX_REQUESTS };
  try {
    const { rows } = await ledger.readRows(request, ledger.position().token, READ_TIMEOUT_MS);
    return rows.flatMap(([id]) => id ?? []).sort();
  } catch (error) {
    // The difference must be reported even if the projection is too slow to explain it.
    if (error instanceof NodeError) return [];
    throw error;
  }
}
