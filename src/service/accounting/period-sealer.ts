/** Builds the Merkle trees of closed periods from the projection. */
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import { NodeError } from '../../errors/node-error';
import { type Seal } from '../../ledger/accounting/accounting-commands';
import { type ClosedPeriod } from '../../ledger/accounting/accounting-table';
import { type LedgerView } from '../../ledger/reader';
import { type Ledger } from '../../partitions/ledger';
import { SlotQueue } from '../../platform/slot-queue';
import { LEAVES_PER_BLOCK } from '../../proof/merkle-tree';
import { compareNames, isSameSeal, SealTree } from '../../proof/period-seal';
import {
  blockOfAccount,
  type ClosingBalance,
  decodeOutline,
  encodeOutline,
  proveInBlock,
  type SealBlock,
  type SealOutline,
} from '../../proof/seal-outline';
import { type Backend } from '../backend';
import { ApiError } from '../errors';
import { closingOf, isInTransit, type AccountSums, partitionSums } from './partition-sums';

const ACCOUNTS_PER_QUERY = 20_000;
/** Number of accounts to hash before yielding to the event loop. Hashing them takes a few milliseconds. */
const ACCOUNTS_PER_TURN = 500;
const STEP_TIMEOUT_MS = 60_000;
const MAX_WAITING_BUILDS = 16;
const POLL_INTERVAL_MS = 20;

/**
 * Builds the Merkle tree of a closed period, one tree at a time. It stores the outline of each tree, so that later
 * proofs need only a few balances.
 */
export class PeriodSealer {
  private lastBuild: { readonly key: string; readonly tree: SealOutline } | undefined;
  private readonly unfinishedBuilds = new Map<string, Promise<SealOutline>>();
  private readonly slots = new SlotQueue({
    maxRunning: 1,
    maxRunningPerCaller: 1,
    maxWaiting: MAX_WAITING_BUILDS,
    queueFull: busyError,
    abandoned: busyError,
  });

  private readonly ledger: Ledger;

  constructor(private readonly node: Backend) {
    this.ledger = node.ledger;
  }

  /** Proves an account's closing balance against the period's seal in the log. */
  async prove(
    view: LedgerView,
    period: ClosedPeriod & { readonly seal: Seal },
    name: string,
    caller: string,
  ): Promise<ReturnType<typeof proveInBlock>> {
    const outline = (await this.storedOutline(view, period)) ?? (await this.treeOf(view, period, caller));
    if (!isSameSeal(outline.seal, period.seal)) return 'mismatch';
    const block = blockOfAccount(outline, name);
    if (!block) return 'absent';
    const balances: ClosingBalance[] = [];
    for await (const page of this.closingBalances(view, period, { ...block, caller })) balances.push(...page.balances);
    return proveInBlock(outline, period, { number: block.number, balances }, name);
  }

  /** Resolves to undefined if the outline is in memory or has to be built. */
  private async storedOutline(view: LedgerView, period: ClosedPeriod): Promise<SealOutline | undefined> {
    const [key, { seal }] = [keyOf(view, period), period];
    if (!seal || this.lastBuild?.key === key) return undefined;
    const bytes = await this.node.cluster.sealOutlines?.read(seal.root);
    return bytes && decodeOutline(bytes, seal);
  }

  /**
   * Returns the tree of a period. Building continues even if the caller times out, so that a retry finds the tree
   * ready. Callers that need different trees take turns.
   */
  treeOf(view: LedgerView, period: ClosedPeriod, caller: string): Promise<SealOutline> {
    const key = keyOf(view, period);
    if (this.lastBuild?.key === key) return Promise.resolve(this.lastBuild.tree);
    const buildAndCache = async (): Promise<SealOutline> => {
      this.lastBuild = { key, tree: await this.build(view, period) };
      return this.lastBuild.tree;
    };
    return this.unfinishedBuilds.getOrInsertComputed(key, () =>
      this.slots.runWithin(STEP_TIMEOUT_MS, buildAndCache, caller).finally(() => this.unfinishedBuilds.delete(key)),
    );
  }

  private async build(view: LedgerView, period: ClosedPeriod): Promise<SealTree> {
    await this.untilSettled(view, period);
    // A seal cannot be corrected, and the audit in the background does not read the history.
    if (!period.seal && (await this.node.cluster.auditor?.hasEqualRows(view.code)) === false)
      throw wrongRowsError('the rows in Postgres differ from the ledger');
    const tree = new SealTree(period);
    let inTransit = 0n;
    for await (const page of this.closingBalances(view, period)) {
      inTransit += page.inTransit;
      for (const [i, { name, balance }] of page.balances.entries()) {
        tree.add(name, balance);
        if (i % ACCOUNTS_PER_TURN === 0) await nextTurn();
      }
    }
    if (!period.seal) requireBalanced(tree.seal, inTransit);
    // A stored outline takes its totals from the log, so it must not hide that they differ.
    if (isSameSeal(tree.seal, period.seal ?? tree.seal))
      await this.node.cluster.sealOutlines?.write(tree.seal.root, encodeOutline(tree));
    return tree;
  }

  /**
   * Yields the balances of the whole seal or of one block, page by page, in the order of the leaves. `inTransit` is the
   * sum of the page's in-transit accounts, which are not sealed.
   */
  private async *closingBalances(
    { code, scale }: LedgerView,
    { before }: ClosedPeriod,
    block?: SealBlock & { readonly caller: string },
  ): AsyncGenerator<{ balances: ClosingBalance[]; inTransit: bigint }> {
    const compareWithEnd = (name: string): number => (block ? compareNames(name, block.lastName) : -1);
    const isSealed = ({ name, debits, credits }: AccountSums): boolean =>
      debits + credits > 0n && !isInTransit(this.ledger, name) && compareWithEnd(name) <= 0;
    let limit = block ? LEAVES_PER_BLOCK : ACCOUNTS_PER_QUERY;
    let afterName: string | undefined = block?.afterName ?? '';
    while (afterName !== undefined && compareWithEnd(afterName) < 0) {
      const query = {
        ledger: code,
        by: 'effective',
        to: before,
        afterName,
        limit,
        ...(block && { caller: block.caller }),
      } as const;
      const page = mergedPage(await partitionSums(this.ledger, query, scale, STEP_TIMEOUT_MS), limit);
      yield {
        balances: page.accounts.filter(isSealed).map((sums) => ({ name: sums.name, balance: closingOf(sums) })),
        inTransit: page.accounts.reduce(
          (sum, sums) => (isInTransit(this.ledger, sums.name) ? sum + closingOf(sums) : sum),
          0n,
        ),
      };
      afterName = page.end;
      // Many accounts without a posting before the close may lie between those of a block.
      limit = Math.min(2 * limit, ACCOUNTS_PER_QUERY);
    }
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

/**
 * The audit checks each partition's history alone, so this checks that they agree. Before rules version 5, a close could
 * fall between the two sides of a transfer, and the in-transit accounts then hold the rest.
 */
function requireBalanced({ totals }: Seal, inTransit: bigint): void {
  const sum = totals.reduce((total, part) => total + part, 0n);
  if (sum === 0n || sum + inTransit === 0n) return;
  throw wrongRowsError('its closing balances in Postgres do not sum to zero');
}

function wrongRowsError(reason: string): NodeError {
  return new NodeError(
    'AUDIT_FAILED',
    `The period is closed, but not sealed, because ${reason}. ` +
      'Ask an admin to run "ledger audit" and to rebuild the projection. Then repeat the call.',
  );
}

function keyOf({ code }: LedgerView, { before }: ClosedPeriod): string {
  return `${code} ${before}`;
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
function mergedPage(
  pages: readonly AccountSums[][],
  limit: number,
): { accounts: AccountSums[]; end: string | undefined } {
  const lastNamesOfFullPages = pages.flatMap((page) => page[limit - 1]?.name ?? []);
  const [end] = lastNamesOfFullPages.sort(compareNames);
  const accounts = pages.flat().filter(({ name }) => end === undefined || compareNames(name, end) <= 0);
  return { accounts: accounts.sort((a, b) => compareNames(a.name, b.name)), end };
}
