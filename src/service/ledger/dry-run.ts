/** Evaluates account openings and transfers against this node's state without committing them. */
import { encodeCommand } from '../../ledger/commands/command-codec';
import { type Command } from '../../ledger/commands/commands';
import { type OutcomeRow } from '../../ledger/commands/outcome-row';
import { type ResultInfo } from '../../ledger/commands/result-codes';
import { type LedgerReader } from '../../ledger/reader';
import { encodeValues, RecordType } from '../../log/chunk';
import { localHandle, partitionOfHandle } from '../../partitions/account-placement';
import { type Access } from '../../security/access';
import { accountObject, EVERYTHING } from '../../security/permissions/objects';
import { authorizeDryRun } from '../../security/permissions/write-authorization';
import { type CallContext } from '../call-context';
import {
  balancesOf,
  type DryRunResult,
  type DryRunBatch,
  dryRunBatch,
  type DryRunItems,
  handlesIn,
  outcomesOf,
  splitOutcomes,
  stateBefore,
  type StateBefore,
  type DryRunOutcome,
} from './dry-run-batch';
import { ApiError } from '../errors';
import { concealDryRunOutcomes } from './foreign-results';
import { ItemError } from './item-error';
import { type Limits } from '../../group/limits';
import { type Consistency, type GroupPort, type NodePort } from '../../group/node-port';
import { readAt } from './reads';
import { checkCount, writesIn } from './submit-items';

/**
 * Evaluates at most one batch of items. This blocks the event loop no longer than applying a batch does, so it is safe
 * on the main thread. DryRunCopy handles larger dry runs.
 */
export async function dryRun(
  port: NodePort,
  limits: Limits,
  items: DryRunItems,
  consistency: Consistency,
  { access, budget }: CallContext,
): Promise<DryRunResult> {
  checkCount(items.accounts.length + items.transfers.length, limits, 'transfers');
  const { value, position } = await readAt(port, consistency, budget, (reader) =>
    evaluate(port, limits, items, reader, access),
  );
  return { ...value, position };
}

/** Runs in one turn of the event loop, so that the state matches the position. */
function evaluate(
  port: NodePort,
  limits: Limits,
  items: DryRunItems,
  reader: LedgerReader,
  access: Access,
): Omit<DryRunResult, 'position'> {
  const batch = dryRunBatch(items, reader, limits);
  const candidates: readonly (Command | ItemError)[] = [...batch.openings, ...batch.commands];
  const commands = authorizeDryRun(access, writesIn(candidates), reader);
  const before = port.partitions ? partitionedStateBefore(port, port.partitions.count) : groupStateBefore(port);
  // All items are invalid, so there is nothing to apply.
  if (!batch.chunk) return { ...splitOutcomes(batch, outcomesOf(batch, NO_ROWS), before), balances: [] };
  const { outcomes, balances } = applyTemporarily(port, batch, commands, (decided) => ({
    outcomes: decided,
    balances: balancesOf(new Set(handlesIn(decided)), reader, before),
  }));
  // A replayed or refused item can involve accounts that the request does not name, so the error must not reveal them.
  const { grants } = access;
  if (
    !balances.every(({ account }) => grants.allows('read', accountObject('read', account.ledger.code, account.name)))
  ) {
    throw access.refusal('read', EVERYTHING, 'A dry run needs that permission for all accounts that it involves.');
  }
  return { ...splitOutcomes(batch, concealDryRunOutcomes(reader, access, candidates, outcomes), before), balances };
}

/** While `inspect` runs, the reader shows the state after the batch. */
function applyTemporarily<T>(
  port: NodePort,
  batch: DryRunBatch,
  commands: readonly Command[],
  inspect: (outcomes: readonly DryRunOutcome[]) => T,
): T {
  if (port.partitions) {
    return port.partitions.dryRun(commands, (answers) => {
      let next = 0;
      const outcomes = [...batch.openings, ...batch.commands].map((item) => {
        if (item instanceof ItemError) return item;
        const answer = answers[next++] as OutcomeRow | ResultInfo;
        return 'result' in answer ? answer : new ItemError(answer, 'transfers');
      });
      return inspect(outcomes);
    });
  }
  if (!port.dryRun) throw new ApiError('UNIMPLEMENTED', 'UNIMPLEMENTED', 'DryRun is not available on this node.');
  return port.dryRun(encodeValues(RecordType.Ledger, commands.map(encodeCommand)), (rows) =>
    inspect(outcomesOf(batch, rows)),
  );
}

function groupStateBefore(port: Pick<GroupPort, 'ledger' | 'position'>): StateBefore {
  return stateBefore(port.position().offset + 1, port.ledger.counts().accounts);
}

function partitionedStateBefore(port: NodePort, count: number): StateBefore {
  const states = Array.from({ length: count }, (_, partition) => groupStateBefore(port.group(partition)));
  const stateFor = (handle: number): StateBefore | undefined => states[partitionOfHandle(handle)];
  return {
    hadAccount: (handle) => stateFor(handle)?.hadAccount(localHandle(handle)) ?? false,
    // A transfer is logged in the payer's partition, and an account opening in the account's partition.
    hadRecord: (outcome) => stateFor(outcome.debitHandle || outcome.creditHandle)?.hadRecord(outcome) ?? false,
  };
}

const NO_ROWS = Buffer.alloc(0);
