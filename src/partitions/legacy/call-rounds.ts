/**
 * Divides the commands of a call into rounds, which are written one after another. A unit is a single command or a
 * whole transaction, and the units of one round go to their partitions concurrently. A unit starts a new round if it
 * depends on an earlier unit, and that earlier unit either is decided by another partition or takes several steps.
 */
import { type WantedId } from '../id-claims';
import { type LedgerRequest, idKey } from '../requests';
import { isRoute, type LedgerRoutes, type Routed } from './ledger-routes';

export interface RoutedUnit extends LedgerRequest {
  readonly routes: readonly Routed[];
  /** The transfer and transaction ids that the unit uses if it is executed. */
  readonly ids: readonly WantedId[];
}

/**
 * Used in place of a partition number for a unit that takes more than one write to decide. If a later unit uses or
 * refers to an id of such a unit, the later unit must wait for the next round.
 */
const NO_SINGLE_DECIDER = -1;

/** Routes the longest prefix of `units` that can be written in one round. The result has at least one unit. */
export function nextRound(units: readonly LedgerRequest[], router: LedgerRoutes): readonly RoutedUnit[] {
  const round: RoutedUnit[] = [];
  /** Maps each id in this round to the partition that decides its outcome. */
  const deciders = new Map<string, number>();
  for (const unit of units) {
    const { first, commands } = unit;
    if (
      commands.some(
        (command) => command.kind === 'refer' && deciders.get(idKey(command.to, false)) === NO_SINGLE_DECIDER,
      )
    )
      break;
    const routes = router.routesOf(commands);
    const ids = idsOf(routes);
    if (units.length === 1) return [{ first, commands, routes, ids }];
    const keys = ids.map(({ id, isTransaction }) => idKey(id, isTransaction));
    const decider = deciderOf(routes);
    // On a local route, the partition looks up the referenced transfer itself. On any other route the router does the
    // lookup, so the referenced transfer must be written in an earlier round.
    if (
      decider === NO_SINGLE_DECIDER &&
      commands.some((one) => one.kind === 'refer' && deciders.has(idKey(one.to, false)))
    )
      break;
    if (keys.some((key) => deciders.has(key) && (decider === NO_SINGLE_DECIDER || deciders.get(key) !== decider)))
      break;
    for (const key of keys) deciders.set(key, decider);
    round.push({ first, commands, routes, ids });
  }
  return round;
}

function deciderOf([first]: readonly Routed[]): number {
  if (first === undefined || !isRoute(first)) return NO_SINGLE_DECIDER;
  return first.command.kind === 'start_crossing' || first.command.kind === 'split'
    ? NO_SINGLE_DECIDER
    : first.partition;
}

/**
 * Returns the ids that a unit uses, each with the partition that needs the id. A transaction's id belongs to the
 * partition of the transaction's first command.
 */
function idsOf(routes: readonly Routed[]): readonly WantedId[] {
  const ids: WantedId[] = [];
  for (const route of routes) {
    if (!isRoute(route)) continue;
    const { partition, command } = route;
    const transfer = command.kind === 'start_crossing' ? command.transfer : command;
    if (transfer.kind !== 'transfer' && transfer.kind !== 'refer' && transfer.kind !== 'split') continue;
    const transaction = transfer.kind === 'split' ? transfer.request?.id : transfer.group?.id;
    if (ids.length === 0 && transaction) ids.push({ id: transaction, isTransaction: true, partition });
    ids.push({
      id: transfer.id,
      isTransaction: false,
      partition: command.kind === 'start_crossing' ? command.from : partition,
    });
  }
  return ids;
}
