/** Builds the Merkle trees of closed periods from the projection. */
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import { type ClosedPeriod } from '../../ledger/accounting/accounting-table';
import { type LedgerView } from '../../ledger/reader';
import { type Ledger } from '../../partitions/ledger';
import { SlotQueue } from '../../platform/slot-queue';
import { compareNames, SealTree } from '../../proof/period-seal';
import { ApiError } from '../errors';
import { closingOf, isInTransit, type AccountSums, partitionSums } from './partition-sums';

const ACCOUNTS_PER_QUERY = 20_000;
/** Number of accounts to hash before yielding to the event loop. Hashing them takes a few milliseconds. */
const ACCOUNTS_PER_TURN = 500;
const STEP_TIMEOUT_MS = 60_000;
const MAX_WAITING_BUILDS = 16;
const POLL_INTERVAL_MS = 20;

/**
 * Builds the Merkle tree of a closed period, one tree at a time. It caches the last tree, because most requests are for
 * the most recently closed period.
 */
export class PeriodSealer {
  private lastBuild: { readonly key: string; readonly tree: SealTree } | undefined;
  private readonly unfinishedBuilds = new Map<string, Promise<SealTree>>();
  private readonly slots = new SlotQueue({
    maxRunning: 1,
    maxRunningPerCaller: 1,
    maxWaiting: MAX_WAITING_BUILDS,
    queueFull: busyError,
    abandoned: busyError,
  });

  constructor(private readonly ledger: Ledger) {}

  /**
   * Returns the tree of a period. Building continues even if the caller times out, so that a retry finds the tree
   * ready. Callers that need different trees take turns.
   */
  treeOf(view: LedgerView, period: ClosedPeriod, caller: string): Promise<SealTree> {
    const key = `${view.code} ${period.before}`;
    if (this.lastBuild?.key === key) return Promise.resolve(this.lastBuild.tree);
    const buildAndCache = async (): Promise<SealTree> => {
      this.lastBuild = { key, tree: await this.build(view, period) };
      return this.lastBuild.tree;
    };
    const tree =
      this.unfinishedBuilds.get(key) ??
      this.slots.runWithin(STEP_TIMEOUT_MS, buildAndCache, caller).finally(() => this.unfinishedBuilds.delete(key));
    this.unfinishedBuilds.set(key, tree);
    return tree;
  }

  private async build(view: LedgerView, period: ClosedPeriod): Promise<SealTree> {
    await this.untilSettled(view, period);
    const tree = new SealTree(period);
    for (let afterName: string | undefined = ''; afterName !== undefined;) {
      const query = {
        ledger: view.code,
        by: 'effective',
        to: period.before,
        afterName,
        limit: ACCOUNTS_PER_QUERY,
      } as const;
      const page = mergedPage(await partitionSums(this.ledger, query, view.scale, STEP_TIMEOUT_MS));
      for (const [i, sums] of page.accounts.entries()) {
        const hasPostings = sums.debits + sums.credits > 0n;
        if (hasPostings && !isInTransit(this.ledger, sums.name)) tree.add(sums.name, closingOf(sums));
        if (i % ACCOUNTS_PER_TURN === 0) await nextTurn();
      }
      afterName = page.end;
    }
    return tree;
  }

  /**
   * Waits until the closing balances are final. A back-dated cross-partition transfer that started before the close may
   * still reach its payee after the close. Therefore every partition must have applied the close, and must have
   * finished the transfers that it started before the close.
   */
  private async untilSettled({ code }: LedgerView, { before }: ClosedPeriod): Promise<void> {
    const { ledger } = this;
    const isSettled = (partition: number): boolean => {
      const reader = ledger.readerOf(partition);
      const closedPeriod = reader.books(code).periods.find((period) => period.before === before);
      return closedPeriod !== undefined && (reader.oldestCrossTransfer() ?? Infinity) > closedPeriod.offset;
    };
    const deadline = performance.now() + STEP_TIMEOUT_MS;
    for (let partition = 0; partition < ledger.partitionCount; partition++) {
      while (!(await ledger.lookUp(STEP_TIMEOUT_MS, () => isSettled(partition)))) {
        if (performance.now() > deadline) {
          const message = `Partition ${partition} has not finished the transfers from before the close. Try again later.`;
          throw new ApiError('SEAL_IN_PROGRESS', message);
        }
        await pause(POLL_INTERVAL_MS, undefined, { ref: false });
      }
    }
    // By now the transfers have reached their payees' partitions, but this node may not have applied them yet.
    await ledger.barrier({ level: 'LINEARIZABLE' }, STEP_TIMEOUT_MS);
  }
}

function busyError(): ApiError {
  return new ApiError(
    'SEAL_IN_PROGRESS',
    'This node is computing the closing balances of another period. Try again shortly.',
  );
}

/**
 * Merges one page from each partition. The pages may end at different account names, so the merge stops at the last
 * name that all pages cover. `end` is that name, or undefined if no more pages follow.
 */
function mergedPage(pages: readonly AccountSums[][]): { accounts: AccountSums[]; end: string | undefined } {
  const lastNamesOfFullPages = pages.flatMap((page) => page[ACCOUNTS_PER_QUERY - 1]?.name ?? []);
  const [end] = lastNamesOfFullPages.sort(compareNames);
  const accounts = pages.flat().filter(({ name }) => end === undefined || compareNames(name, end) <= 0);
  return { accounts: accounts.sort((a, b) => compareNames(a.name, b.name)), end };
}
