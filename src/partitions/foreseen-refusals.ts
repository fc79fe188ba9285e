/**
 * Keeps a refused transfer, transaction or send from opening accounts. The steps of a cross-partition transfer open a
 * new account before all other checks are done, and an account cannot be removed. So such a write is first tried in a
 * dry run. If that refuses it, only the refusal is written.
 */
import { NodeError } from '../errors/node-error';
import { type AccountRef, type StartCrossTransferCommand } from '../ledger/commands/commands';
import { type OutcomeRow } from '../ledger/commands/outcome-row';
import { ResultCode } from '../ledger/commands/result-codes';
import { TransferFlag } from '../ledger/commands/transfer-fields';
import { legCommand, type SplitCommand } from '../ledger/splits/split';
import { localHandle, partitionOfHandle } from './account-placement';
import { type RoutedUnit } from './call-rounds';
import { type Ledger, type Outcome } from './ledger';
import { isRoute, type Route } from './ledger-routes';
import { type PartitionSet } from './partition-set';
import { MAX_REMOTE_CROSS_TRANSFERS } from './reads/remote-dry-run';
import { type AnyTransfer, refusalRecords } from './transaction-routes';

/** The number of transfers in one dry run. It admits the largest transaction. */
const MAX_TRANSFERS = 1_000;
/** How long a dry run waits for the partitions. This is enough for an election. */
const MAX_WAIT_MS = 3_000;

/** The results that the real attempt has to find out, because they are temporary or concern a used id. */
const UNFORESEEABLE_RESULTS: ReadonlySet<ResultCode> = new Set([
  ResultCode.TRANSFER_UNDER_WAY,
  ResultCode.PARTITION_UNAVAILABLE,
  ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS,
  ResultCode.EXISTS_WITH_DIFFERENT_LABELS,
]);

const NO_CAUSE_OF_REFUSAL: ReadonlySet<ResultCode> = new Set([
  ResultCode.OK,
  ResultCode.LINKED_TRANSFER_FAILED,
  ResultCode.RECORD_UNUSED,
]);

/** Checks the rounds of one call. */
export class ForeseenRefusals {
  /**
   * The number of units in the next dry run. A dry run is only useful up to the first change between accepted and
   * refused units, so this follows the number of units that the previous one could use.
   */
  private maxUnits = MAX_TRANSFERS;
  /** Set once a dry run has failed. The later rounds of the call then don't wait for another one. */
  private isUnavailable = false;

  constructor(
    private readonly partitions: PartitionSet,
    private readonly ledger: Pick<Ledger, 'read' | 'dryRun'>,
  ) {}

  /**
   * Returns the first units of the round, at least one. Those that will be refused have the routes of their refusal.
   */
  async check(round: readonly RoutedUnit[], deadlineMs: number): Promise<readonly RoutedUnit[]> {
    const first = this.isUnavailable ? -1 : round.findIndex(opensEarly);
    if (first !== 0) return first < 0 ? round : round.slice(0, first);
    const units = this.portionOf(round.slice(0, this.maxUnits));
    if (units.length === 0) return round.slice(0, 1);
    const refusals = await this.refusalsOf(units, Math.min(MAX_WAIT_MS, deadlineMs / 2));
    if (refusals === undefined) return round;
    // A refusal is certain only if it follows from the state alone, so any other unit before it has to end first.
    const isRefused = refusals[0] !== undefined;
    const change = refusals.findIndex((refusal) => (refusal !== undefined) !== isRefused);
    const end = change < 0 ? units.length : change;
    this.maxUnits = 2 * end;
    return units.slice(0, end).map((unit, i) => refusals[i] ?? unit);
  }

  /**
   * Returns the refusal of each unit that has one. A dry run needs every partition, including those that the write does
   * not need. If one is unavailable, this returns undefined, so that the write goes ahead without the check.
   */
  private async refusalsOf(
    units: readonly RoutedUnit[],
    deadlineMs: number,
  ): Promise<readonly (RoutedUnit | undefined)[] | undefined> {
    const commands = units.flatMap((unit) => unit.commands);
    const dryRun = (): (RoutedUnit | undefined)[] => {
      const outcomes = this.ledger.dryRun(commands, (all) => all);
      let nextOutcomeIndex = 0;
      return units.map((unit) => {
        const unitOutcomes = outcomes.slice(nextOutcomeIndex, (nextOutcomeIndex += unit.commands.length));
        return opensEarly(unit) ? this.refusalOf(unit, unitOutcomes) : undefined;
      });
    };
    try {
      return (await this.ledger.read({ level: 'LINEARIZABLE' }, deadlineMs, dryRun)).value;
    } catch (error) {
      if (!(error instanceof NodeError)) throw error;
      this.isUnavailable = true;
      return undefined;
    }
  }

  /** Returns the first units that fit into one dry run. */
  private portionOf(round: readonly RoutedUnit[]): readonly RoutedUnit[] {
    let remainingCommands = this.partitions.holdsAll ? MAX_TRANSFERS : MAX_REMOTE_CROSS_TRANSFERS;
    const end = round.findIndex(
      ({ commands }) =>
        (remainingCommands -= commands.length) < 0 ||
        commands.some(({ kind }) => kind !== 'transfer' && kind !== 'refer' && kind !== 'split'),
    );
    return end < 0 ? round : round.slice(0, end);
  }

  private refusalOf(unit: RoutedUnit, outcomes: readonly Outcome[]): RoutedUnit | undefined {
    const rows = outcomes.filter((outcome): outcome is OutcomeRow => 'result' in outcome);
    const at = rows.findIndex(({ result }) => !NO_CAUSE_OF_REFUSAL.has(result));
    const row = rows[at];
    if (rows.length < outcomes.length || !row || UNFORESEEABLE_RESULTS.has(row.result)) return undefined;
    const routes = unit.routes as readonly Route[];
    const { command: first } = routes[0] as Route;
    if (first.kind === 'split') return this.refusalOfSend(unit, first, at, row);
    const starts = routes.map(({ command }) => command as StartCrossTransferCommand);
    if (this.dependsOnTransfersInFlight(starts.slice(0, at + 1), row.result)) return undefined;
    const records = refusalRecords(starts, unit.commands as readonly AnyTransfer[], at, row);
    return { ...unit, routes: routes.map((route, i) => ({ ...route, command: records[i] ?? route.command })) };
  }

  private refusalOfSend(unit: RoutedUnit, first: SplitCommand, at: number, row: OutcomeRow): RoutedUnit | undefined {
    const { request } = first;
    // A send that is refused as a whole has no legs, and opens nothing.
    if (request?.order.action !== 'send' || row.leg === undefined) return undefined;
    const { result, condition = 0 } = row;
    const leg = legCommand(request, row.leg, { id: first.id, index: at, size: row.leg.size }, request.conditions);
    // The balances of the sources determine the legs.
    const hasBusySource = request.order.sources.some(({ account }) => this.isBusy({ name: account }));
    if (hasBusySource || this.dependsOnTransfersInFlight([leg as StartCrossTransferCommand], result)) return undefined;
    const command = { ...first, request: { ...request, refusal: { leg: at, result, condition } } };
    return { ...unit, routes: unit.routes.with(0, { ...(unit.routes[0] as Route), command }) };
  }

  /**
   * Whether the result of the last transfer could change once the transfers in flight have ended. The real attempt
   * waits for them, which a dry run cannot do.
   */
  private dependsOnTransfersInFlight(starts: readonly StartCrossTransferCommand[], result: ResultCode): boolean {
    return starts.some(({ transfer }, i) => {
      const isLast = i === starts.length - 1;
      const hasOpenAmount = transfer.kind === 'refer' || (transfer.flags & TransferFlag.BALANCING) !== 0;
      const checksPayer = hasOpenAmount || (isLast && result === ResultCode.INSUFFICIENT_FUNDS);
      const checksPayee = isLast && result === ResultCode.EXCEEDS_MAX_BALANCE;
      const conditions = isLast && result === ResultCode.CONDITION_FAILED ? (transfer.conditions ?? []) : [];
      return (
        (checksPayer && this.isBusy(transfer.debit)) ||
        (checksPayee && this.isBusy(transfer.credit)) ||
        conditions.some(({ account }) => this.isBusy({ name: account }))
      );
    });
  }

  private isBusy(account: AccountRef): boolean {
    const reader = this.partitions.combinedReader;
    const handle = 'name' in account ? reader.account(account.name)?.handle : undefined;
    if (handle === undefined) return false;
    const inFlight = reader.inFlightIn(partitionOfHandle(handle));
    return [...inFlight.outgoing(localHandle(handle)), ...inFlight.incoming(localHandle(handle))].length > 0;
  }
}

function opensEarly({ routes: [route] }: RoutedUnit): boolean {
  return route !== undefined && isRoute(route) && route.opensEarly === true;
}
