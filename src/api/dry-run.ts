/** Evaluates account openings and transfers against this node's state without committing them. */
import { encodeCommand } from '../ledger/commands/command-codec';
import { type Command } from '../ledger/commands/commands';
import { type OutcomeRow } from '../ledger/commands/outcome-row';
import { type ResultInfo } from '../ledger/commands/result-codes';
import { type LedgerReader } from '../ledger/reader';
import { encodeValues, RecordType } from '../log/chunk';
import { innerHandle, partitionOfHandle } from '../partitions/ledger-places';
import { type Access } from '../security/access';
import { accountObject, EVERYTHING } from '../security/rights/objects';
import { demandTried } from '../security/rights/write-rights';
import { type CallContext } from './call-context';
import {
  balancesOf,
  type DryRunAnswer,
  type DryRunBatch,
  dryRunBatch,
  type DryRunItems,
  handlesIn,
  outcomesOf,
  shownOutcomes,
  stateBefore,
  type StateBefore,
  type TriedOutcome,
} from './dry-run-batch';
import { Fault } from './errors';
import { concealTried } from './foreign-results';
import { ItemFault } from './item-fault';
import { type Limits } from '../group/limits';
import { type Consistency, type GroupPort, type NodePort } from '../group/node-port';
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
): Promise<DryRunAnswer> {
  checkCount(items.accounts.length + items.transfers.length, limits, 'transfers');
  const { value, position } = await readAt(port, consistency, budget, (reader) =>
    decideNow(port, limits, items, reader, access),
  );
  return { ...value, position };
}

/** Runs in one turn of the event loop, so that the state matches the position. */
function decideNow(
  port: NodePort,
  limits: Limits,
  items: DryRunItems,
  reader: LedgerReader,
  access: Access,
): Omit<DryRunAnswer, 'position'> {
  const batch = dryRunBatch(items, reader, limits);
  const tried: readonly (Command | ItemFault)[] = [...batch.openings, ...batch.commands];
  const commands = demandTried(access, writesIn(tried), reader);
  const before = port.partitions ? partitionsBefore(port, port.partitions.count) : beforeIn(port);
  // All items are invalid, so there is nothing to apply.
  if (!batch.chunk) return { ...shownOutcomes(batch, outcomesOf(batch, NO_ROWS), before), balances: [] };
  const { outcomes, balances } = tryBatch(port, batch, commands, (decided) => ({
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
  return { ...shownOutcomes(batch, concealTried(reader, access, tried, outcomes), before), balances };
}

/** While `inspect` runs, the reader shows the state after the batch. */
function tryBatch<T>(
  port: NodePort,
  batch: DryRunBatch,
  commands: readonly Command[],
  look: (outcomes: readonly TriedOutcome[]) => T,
): T {
  if (port.partitions) {
    return port.partitions.dryRun(commands, (answers) => {
      let next = 0;
      const outcomes = [...batch.openings, ...batch.commands].map((item) => {
        if (item instanceof ItemFault) return item;
        const answer = answers[next++] as OutcomeRow | ResultInfo;
        return 'result' in answer ? answer : new ItemFault(answer, 'transfers');
      });
      return look(outcomes);
    });
  }
  if (!port.dryRun) throw new Fault('UNIMPLEMENTED', 'UNIMPLEMENTED', 'DryRun is not available on this node.');
  return port.dryRun(encodeValues(RecordType.Ledger, commands.map(encodeCommand)), (rows) =>
    look(outcomesOf(batch, rows)),
  );
}

function beforeIn(port: Pick<GroupPort, 'ledger' | 'position'>): StateBefore {
  return stateBefore(port.position().offset + 1, port.ledger.counts().accounts);
}

function partitionsBefore(port: NodePort, count: number): StateBefore {
  const each = Array.from({ length: count }, (_, partition) => beforeIn(port.group(partition)));
  const of = (handle: number): StateBefore | undefined => each[partitionOfHandle(handle)];
  return {
    hadAccount: (handle) => of(handle)?.hadAccount(innerHandle(handle)) ?? false,
    // A transfer is logged in the payer's partition, and an account opening in the account's partition.
    hadRecord: (outcome) => of(outcome.debitHandle || outcome.creditHandle)?.hadRecord(outcome) ?? false,
  };
}

const NO_ROWS = Buffer.alloc(0);
