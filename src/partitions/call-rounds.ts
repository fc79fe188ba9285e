/**
 * A call is written in rounds. The units of one round go to their partitions at the same time. A unit starts a new round
 * if it depends on the outcome of an earlier one that another partition decides, or that takes several steps.
 */
import { type Command } from '../ledger/commands/commands';
import { formatId, type TransferId } from '../ledger/commands/identifiers';
import { type WantedId } from './id-claims';
import { isRoute, type LedgerRoutes, type Route, type Routed, unitSize } from './ledger-routes';

/** A command, or all commands of a transaction. */
export interface Unit {
  /** Index of the first command in the call. */
  readonly first: number;
  readonly commands: readonly Command[];
}

export interface RoutedUnit extends Unit {
  readonly routes: readonly Routed[];
  /** The ids that the unit would use up. */
  readonly ids: readonly WantedId[];
}

/** Marks an id that no later unit of the round may use or refer to. */
const NOT_FINAL = -1;

export function unitsOf(commands: readonly Command[]): Unit[] {
  const units: Unit[] = [];
  for (let first = 0; first < commands.length;) {
    const size = Math.max(1, unitSize(commands[first]));
    units.push({ first, commands: commands.slice(first, first + size) });
    first += size;
  }
  return units;
}

/** Routes the first units, as many as can be written in one round and at least one. */
export function nextRound(units: readonly Unit[], router: LedgerRoutes): readonly RoutedUnit[] {
  const round: RoutedUnit[] = [];
  /** The partition that decides each id of the round. */
  const deciders = new Map<string, number>();
  for (const unit of units) {
    const references = units.length === 1 ? [] : unit.commands.flatMap(referenceOf);
    if (references.some((id) => deciders.get(idKey(id, false)) === NOT_FINAL)) break;
    const routes = router.routesOf(unit.commands);
    const ids = routes.filter(isRoute).flatMap((route, i) => idsOf(route, i === 0));
    if (units.length === 1) return [{ ...unit, routes, ids }];
    const keys = ids.map(({ id, isTransaction }) => idKey(id, isTransaction));
    const decider = deciderOf(routes);
    if (keys.some((key) => deciders.has(key) && (decider === NOT_FINAL || deciders.get(key) !== decider))) break;
    for (const key of keys) deciders.set(key, decider);
    round.push({ ...unit, routes, ids });
  }
  return round;
}

export function idKey(id: TransferId, isTransaction: boolean): string {
  return `${isTransaction ? 'transaction' : 'transfer'} ${formatId(id)}`;
}

function deciderOf([first]: readonly Routed[]): number {
  if (first === undefined || !isRoute(first)) return NOT_FINAL;
  return first.command.kind === 'start_crossing' || first.command.kind === 'split' ? NOT_FINAL : first.partition;
}

function referenceOf(command: Command): readonly TransferId[] {
  return command.kind === 'refer' ? [command.to] : [];
}

/** @param isFirst whether this is the first command of its unit, whose partition also keeps the transaction's id */
function idsOf({ partition, command }: Route, isFirst: boolean): readonly WantedId[] {
  const transfer = command.kind === 'start_crossing' ? command.transfer : command;
  if (transfer.kind !== 'transfer' && transfer.kind !== 'refer' && transfer.kind !== 'split') return [];
  const own = {
    id: transfer.id,
    isTransaction: false,
    partition: command.kind === 'start_crossing' ? command.from : partition,
  };
  const transaction = transfer.kind === 'split' ? transfer.request?.id : transfer.group?.id;
  return isFirst && transaction ? [{ id: transaction, isTransaction: true, partition }, own] : [own];
}
