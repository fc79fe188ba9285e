import { settleWrites } from '../../errors/settle-writes';
import { type Command } from '../../ledger/commands/commands';
import { decodeOutcomeRow } from '../../ledger/records/outcome-row';
import { ResultCode, resultInfo } from '../../ledger/commands/result-codes';
import { NO_PARTS } from '../../ledger/transfer-parts';
import { OUTCOME_ROW_BYTES } from '../../log/outcome-size';
import { type WantedId } from '../id-claims';
import { homeOfId } from '../../ledger/commands/id-placement';
import { type Outcome } from '../ledger';
import { type PartitionSet } from '../partition-set';
import { touchRoutingData } from '../reads/routed-data';
import { type LedgerRequest, idKey } from '../requests';
import { MAX_RETRY_DELAY_MS, MIN_RETRY_DELAY_MS, type RoutedWriter } from '../routed-writer';
import { NOT_WRITTEN_OUTCOME, isUnfinished, mustRepeat, outcomeAfterRetry } from '../write-request';
import { type RoutedUnit, nextRound } from './call-rounds';
import { LedgerRoutes, type Route, isComputed, isRoute } from './ledger-routes';
import { asLegacyOutcome, globalOutcomeOfRoute } from './route-outcomes';
import { findReplayedTransactions, refusalsOf } from './transaction-replays';

/** The commands of one round that go to the same partition. */
interface Part {
  readonly partition: number;
  /** The index of each command in the call. */
  readonly callIndexes: number[];
  readonly routes: Route[];
}

/**
 * Writes a call under rules version 3 or 4, while a cluster is being upgraded. Afterwards, it only answers retries of
 * the transactions that those rules have stored.
 */
export class LegacyWrite {
  private readonly partitions: PartitionSet;
  /** Maps each id of this call (see `idKey`) to the partition that has used the id, as learned from claims. */
  private readonly idOwners = new Map<string, number>();

  /** The transactions (by `idKey`) that are being retried on their alternative route. */
  private readonly reroutedIds = new Set<string>();

  /** @param isRetryOnly whether older rules are known to have used the ids */
  constructor(
    private readonly writer: RoutedWriter,
    private readonly isRetryOnly = false,
  ) {
    this.partitions = writer.partitions;
  }

  /**
   * Writes rounds until every command has a final outcome, or until the deadline.
   * It returns early once rules version 5 is active.
   * @param usesClaims whether the partitions support claims
   * @param outcomes the outcomes so far. Only commands without a final outcome are written
   */
  async write(
    isRetry: boolean,
    usesClaims: boolean,
    outcomes: Outcome[],
    units: readonly LedgerRequest[],
  ): Promise<void> {
    const { partitions } = this;
    let pending = units;
    for (let delayMs = 0; pending.length > 0;) {
      const round = await this.nextRound(pending);
      const claimedUnits = usesClaims ? await this.claimIds(round, outcomes, isRetry || delayMs > 0) : round;
      await this.writeRoutes(claimedUnits, outcomes);
      for (const unit of claimedUnits) if (unit.ids[0]?.isTransaction) await this.verifyReplay(unit, outcomes);
      const reroutedBefore = this.reroutedIds.size;
      for (const unit of claimedUnits) this.rerouteIfUnrecognized(unit, outcomes);
      // The alternative route depends on the first attempt, which this node may not have applied yet.
      if (this.reroutedIds.size > reroutedBefore)
        await partitions.reach(this.writer.positions, this.writer.remainingMs());
      const unfinished = round.filter((unit) => needsAnotherRound(unit, outcomes));
      pending = [...unfinished, ...pending.slice(round.length)];
      if (pending.length === 0) break;
      delayMs = unfinished.length === 0 ? 0 : Math.min(Math.max(MIN_RETRY_DELAY_MS, 2 * delayMs), MAX_RETRY_DELAY_MS);
      if (!(await this.writer.pauseBetweenRounds(delayMs))) break;
      if (!this.isRetryOnly && partitions.hasCoordinator) break;
    }
  }

  /**
   * Tries a transaction on its alternative route if the transaction's id is already in use. The transaction may be a
   * retry, and a retry is recognized only on the route that the first attempt took.
   */
  private rerouteIfUnrecognized(
    { first, commands, routes: [route], ids: [wanted] }: RoutedUnit,
    outcomes: Outcome[],
  ): void {
    if (!route || !isRoute(route) || route.hasAlternative !== true || !wanted) return;
    const [outcome, key] = [outcomes[first] as Outcome, idKey(wanted.id, true)];
    const isRefused = 'result' in outcome && outcome.result === ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS;
    if (!isRefused || this.reroutedIds.has(key)) return;
    this.reroutedIds.add(key);
    outcomes.fill(NOT_WRITTEN_OUTCOME, first, first + commands.length);
  }

  private async nextRound(pending: readonly LedgerRequest[]): Promise<readonly RoutedUnit[]> {
    const commands = this.partitions.holdsAll ? [] : pending.flatMap((unit) => unit.commands);
    const round = await this.route(commands, (router) =>
      pending.some((unit) => router.needsCatchUp(unit.commands)) ? undefined : nextRound(pending, router),
    );
    if (round) return round;
    await this.partitions.catchUp(this.writer.remainingMs());
    return this.route(commands, (router) => nextRound(pending, router));
  }

  /**
   * Runs `work` with a router. `work` is repeated if it needs data that must first be fetched from another node.
   * @param commands the commands that `work` routes, so that their accounts are fetched together
   */
  private route<T>(commands: readonly Command[], work: (router: LedgerRoutes) => T): Promise<T> {
    const { partitions } = this;
    return partitions.lookUp(this.writer.remainingMs(), () => {
      partitions.prefetch((reader) => commands.forEach((command) => touchRoutingData(command, reader)));
      return work(this.router());
    });
  }

  /**
   * Claims the ids that the units need, and returns the units that can be written now. The first unit whose claim is
   * denied has to be routed again, and all later units wait for that unit, so that the call's commands stay in order.
   */
  private async claimIds(
    round: readonly RoutedUnit[],
    outcomes: Outcome[],
    isRetry: boolean,
  ): Promise<readonly RoutedUnit[]> {
    const isInHomePartition = ({ id, partition }: WantedId): boolean =>
      !isRetry && homeOfId(id, this.partitions.combinedReader.placement) === partition;
    const { unused, shared } = await this.route([], (router) => {
      const ids = round.flatMap((unit) => unit.ids).filter((one) => !isInHomePartition(one));
      const usedIds = new Set(ids.filter((one) => router.isUsedIn(one.id, one.isTransaction, one.partition)));
      // Every payer's partition has stored the transaction's id, but only the first payer's partition owns the id.
      return {
        unused: ids.filter((one) => !usedIds.has(one)),
        shared: [...usedIds].filter((one) => isRetry && one.isTransaction),
      };
    });
    const denials = await this.writer.routing.claims.claim(unused, isRetry, () => this.writer.remainingMs(), shared);
    if (denials.size === 0) return round;
    const claimedUnits: RoutedUnit[] = [];
    let isWaiting = false;
    for (const unit of round) {
      const [firstId] = unit.ids;
      const firstDenial = firstId?.isTransaction ? denials.get(firstId) : undefined;
      const isTaken =
        firstDenial?.kind === 'refused' && firstDenial.result === ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS;
      const isReplay = isTaken && (await this.wasRefused(unit));
      const unitDenials = unit.ids.slice(isReplay ? 1 : 0).flatMap((id) => denials.get(id) ?? []);
      for (const one of unit.ids) {
        const denial = denials.get(one);
        if (denial?.kind === 'used') this.idOwners.set(idKey(one.id, false), denial.partition);
      }
      const refusal = unitDenials.find((denial) => denial.kind === 'refused' && !mustRepeat(denial.result));
      if (refusal?.kind === 'refused')
        outcomes.fill(resultInfo(refusal.result), unit.first, unit.first + unit.commands.length);
      else if (unitDenials.length > 0) isWaiting = true;
      else if (!isWaiting) claimedUnits.push(unit);
    }
    return claimedUnits;
  }

  /**
   * Whether a payer's partition has refused the same multi-payer transaction before. Under rules version 3, only that
   * partition stored the transaction's id. The first payer's partition then cannot claim the id, and does not need to.
   */
  private async wasRefused({ routes }: RoutedUnit): Promise<boolean> {
    const { partitions } = this;
    const commands = routes.filter(isRoute).map(({ command }) => command);
    return partitions.lookUp(this.writer.remainingMs(), () =>
      commands.some((command) => {
        if (command.kind !== 'start_crossing' || !command.multiPayer || !command.transfer.group) return false;
        const payer = partitions.combinedReader.inFlightIn(command.from);
        return payer.hasRefused(command.transfer.group.id, command.multiPayer.digest);
      }),
    );
  }

  private async writeRoutes(round: readonly RoutedUnit[], outcomes: Outcome[]): Promise<void> {
    const parts = new Map<number, Part>();
    for (const { first, routes } of round) {
      routes.forEach((route, i) => {
        if (!isRoute(route)) return void (outcomes[first + i] = route);
        let part = parts.get(route.partition);
        if (!part) parts.set(route.partition, (part = { partition: route.partition, callIndexes: [], routes: [] }));
        part.callIndexes.push(first + i);
        part.routes.push(route);
      });
    }
    // Encode all parts first, so that a call that is too large is refused before anything is written.
    const chunks = Array.from(parts.values(), ({ routes }) => this.writer.encode(routes.map(({ command }) => command)));
    await settleWrites(Array.from(parts.values(), (part, i) => this.writePart(part, chunks[i] as Buffer, outcomes)));
  }

  private async writePart({ partition, callIndexes, routes }: Part, chunk: Buffer, outcomes: Outcome[]): Promise<void> {
    const committed = await this.writer.commit(partition, chunk, routes.length);
    const { partitions } = this;
    const rows = await partitions.lookUp(this.writer.remainingMs(), () =>
      routes.map((route, i) =>
        globalOutcomeOfRoute(
          route,
          decodeOutcomeRow(committed.outcomes, i * OUTCOME_ROW_BYTES),
          partitions.combinedReader,
        ),
      ),
    );
    rows.forEach((row, i) => {
      const at = callIndexes[i] as number;
      const outcome = this.isRetryOnly ? asLegacyOutcome(routes[i] as Route, row) : row;
      outcomes[at] = outcomeAfterRetry(outcome, outcomes[at] as Outcome);
    });
    this.writer.noteOffset(callIndexes.at(-1) ?? -1, committed.baseOffset + rows.length - 1);
  }

  /**
   * Checks a transaction whose transfers were all replayed. If the transaction is not a retry of the original
   * transaction, its outcomes are replaced with refusals.
   */
  private async verifyReplay(unit: RoutedUnit, outcomes: Outcome[]): Promise<void> {
    const { partitions } = this;
    const [replay] = findReplayedTransactions(unit.routes, outcomesOf(unit, outcomes));
    if (replay === undefined) return;
    const { partition, transfers } = replay;
    // The leader may have applied transfers that this node has not applied yet.
    await partitions.reach(this.writer.positions, this.writer.remainingMs());
    const stored = await partitions.lookUp(this.writer.remainingMs(), () =>
      transfers.map(({ id }) => partitions.reader(partition).transferById(id, NO_PARTS)),
    );
    const start = stored[0]?.group === undefined ? stored[0]?.crossTransfer?.start : undefined;
    const read =
      start === undefined
        ? undefined
        : await partitions.port(partition).readRecords(start, 1, this.writer.remainingMs());
    const refusals = refusalsOf(transfers, stored, read?.records[0]?.value);
    refusals.forEach((result, i) => (outcomes[unit.first + i] = resultInfo(result)));
  }

  private router(): LedgerRoutes {
    return new LedgerRoutes(
      this.partitions.count,
      this.partitions.combinedReader,
      (id, isTransaction) =>
        this.idOwners.size === 0 || isTransaction ? undefined : this.idOwners.get(idKey(id, isTransaction)),
      (id) => this.reroutedIds.size > 0 && this.reroutedIds.has(idKey(id, true)),
    );
  }
}

function outcomesOf({ first, commands }: LedgerRequest, outcomes: readonly Outcome[]): readonly Outcome[] {
  return outcomes.slice(first, first + commands.length);
}

/** A computed transaction that a partition has postponed is not repeated, because its amounts may be out of date. */
function needsAnotherRound(unit: LedgerRequest, allOutcomes: readonly Outcome[]): boolean {
  const outcomes = outcomesOf(unit, allOutcomes);
  const isPostponed = (outcome: Outcome): boolean =>
    'result' in outcome && outcome.result === ResultCode.PARTITION_UNAVAILABLE;
  return outcomes.some(isUnfinished) && !(isComputed(unit.commands) && outcomes.some(isPostponed));
}
