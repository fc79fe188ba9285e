/** Evaluates account openings and transfers against this node's state without committing them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Command } from '../../ledger/commands/commands';
import { type LedgerReader } from '../../ledger/reader';
import { type Access } from '../../security/access';
import { accountObject, EVERYTHING } from '../../security/permissions/objects';
import { authorizeDryRun, touchWrites } from '../../security/permissions/write-authorization';
import { type CallContext } from '../call-context';
import {
  balancesOf,
  type DryRunResult,
  dryRunBatch,
  type DryRunItems,
  handlesIn,
  splitOutcomes,
  stateBefore,
} from './dry-run-batch';
import { withReleases } from './delayed-refunds';
import { concealDryRunOutcomes } from './foreign-results';
import { type ItemError } from './item-error';
import { type Limits } from '../../group/limits';
import { type Consistency } from '../../group/node-port';
import { type Read, readAt } from './reads';
import { checkRulesOf } from './require-rules';
import { loadTimeZonesOf } from './spending-items';
import { checkCount, writesOfItems, mergeOutcomes } from '../encode';
import { type Ledger } from '../../partitions/ledger';
import { DryRunConflictError } from '../../partitions/ledger-dry-run';
import { type Budget, remainingWorkMs } from '../deadline';

const CONFLICT_PAUSES_MS = [50, 100, 200, 400, 800, 1_600];

/**
 * Evaluates at most one batch of items. That takes no longer than applying a real batch, so it is safe on the main
 * thread. DryRunCopy handles larger dry runs.
 */
export async function dryRun(
  ledger: Ledger,
  limits: Limits,
  items: DryRunItems,
  consistency: Consistency,
  { access, budget }: CallContext,
): Promise<DryRunResult> {
  checkCount(items.accounts.length + items.transfers.length, limits, 'transfers');
  await loadTimeZonesOf(items.accounts);
  const { value, position } = await readDryRun(ledger, consistency, budget, (reader) =>
    evaluate(ledger, limits, items, reader, access),
  );
  return { ...value, position };
}

/** Like `readAt`, but starts again if the dry run meets something in flight, for which the real request would wait too. */
export async function readDryRun<T>(
  ledger: Ledger,
  consistency: Consistency,
  budget: Budget,
  run: (reader: LedgerReader) => T,
): Promise<Read<T>> {
  for (const pauseMs of CONFLICT_PAUSES_MS) {
    try {
      return await readAt(ledger, consistency, budget, run);
    } catch (error) {
      if (!(error instanceof DryRunConflictError) || remainingWorkMs(budget) < 2 * pauseMs) throw error;
    }
    await sleep(pauseMs);
  }
  return readAt(ledger, consistency, budget, run);
}

/** Evaluates the items within one turn of the event loop, so that the state matches the reported position. */
function evaluate(
  ledger: Ledger,
  limits: Limits,
  items: DryRunItems,
  reader: LedgerReader,
  access: Access,
): Omit<DryRunResult, 'position'> {
  const batch = dryRunBatch(items, reader, limits);
  const candidates: readonly (Command | ItemError)[] = [...batch.openings, ...batch.commands];
  const writes = writesOfItems(candidates);
  ledger.prefetch(() => touchWrites(writes, reader, false));
  const authorized = authorizeDryRun(access, writes, reader);
  const plan = withReleases(authorized, reader, access.grants);
  const commands = plan?.commands ?? authorized;
  checkRulesOf(ledger, commands);
  const before = stateBefore(Array.from({ length: ledger.partitionCount }, (_, number) => ledger.readerOf(number)));
  const { outcomes, balances } = ledger.dryRun(commands, (results) => {
    const mergedOutcomes = mergeOutcomes(candidates, plan?.outcomesOf(results) ?? results, 'transfers');
    return { outcomes: mergedOutcomes, balances: balancesOf(new Set(handlesIn(mergedOutcomes)), reader, before) };
  });
  // Fetch missing data from other nodes first. The permission check below logs its refusals, so it must not run on
  // placeholder data.
  ledger.prefetch(() => undefined);
  // A replayed or refused item can involve accounts that the request does not name, so the error must not reveal those
  // accounts.
  const { grants } = access;
  if (
    !balances.every(({ account }) => grants.allows('read', accountObject('read', account.ledger.code, account.name)))
  ) {
    throw access.refusal('read', EVERYTHING, 'A dry run needs that permission for all accounts that it involves.');
  }
  return { ...splitOutcomes(batch, concealDryRunOutcomes(reader, access, candidates, outcomes), before), balances };
}
