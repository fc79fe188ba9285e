/** Runs history queries at the requested consistency level. */
import {
  type AnswerTo,
  type AsOf,
  type HistoryQuestion,
  type PastTransfer,
  type TransfersQuestion,
} from '../ledger/history';
import { type LedgerReader } from '../ledger/reader';
import { type CallContext } from './call-context';
import { type Budget, within } from './deadline';
import { Fault } from './errors';
import { type Consistency, type GroupPort, type LedgerPartitions, type NodePort } from '../group/node-port';
import { innerHandle, partitionOfHandle } from '../partitions/ledger-places';
import { mergedTransfers } from './merged-transfers';
import { mayReadTransfer } from './readable';
import { readableTransfers, type TransferWindow } from './readable-transfers';
import { type ReadPosition } from './reads';

/** A minimum position that every state of the projection satisfies. */
const ANYTHING: AsOf = { index: 0, offset: -1 };
/** Minimum time allowed for the query itself, in milliseconds, however long the wait for the state took. */
const LEAST_WORK = 1;

export interface PastRead<Q extends HistoryQuestion> {
  readonly answer: AnswerTo<Q>;
  /** Builds the position of the result, with a consistency token of the partition that answered. */
  readonly positionAt: (index: number, offset: number) => ReadPosition;
}

/** @param buildQuery called once this node's state is recent enough */
export async function readPast<Q extends HistoryQuestion>(
  port: NodePort,
  consistency: Consistency,
  { access, budget }: Pick<CallContext, 'access' | 'budget'>,
  make: (reader: LedgerReader) => Q,
): Promise<PastRead<Q>> {
  const from = performance.now();
  const left = (millis: number): number => Math.max(LEAST_WORK, millis - (performance.now() - from));
  const rest = (): Budget => ({ workMs: left(budget.workMs), patienceMs: left(budget.patienceMs) });
  await within(port.barrier(consistency, budget.workMs), budget.patienceMs, 'read');
  const question = make(port.ledger);
  if (question.kind !== 'transfers' || question.account !== undefined) {
    const source = port.partitions ? partitionSource(port, port.partitions, question) : wholeSource(port, question);
    return readFrom(source, consistency, rest());
  }
  const { offset, token } = port.position();
  const read = (asked: TransfersQuestion): Promise<TransferWindow> =>
    port.partitions
      ? readAll(port, port.partitions, asked, rest().workMs)
      : readWhole(port, asked, consistency, rest());
  const answer = access.grants.allowsAll('read')
    ? (await read(question)).answer
    : await readableTransfers(question, {
        read,
        mayRead: (transfer) => mayReadTransfer(port.ledger, access, transfer),
        isLate: () => rest().workMs < budget.workMs / 2,
      });
  // With several partitions, report the combined position of all partitions from before the query ran.
  const positionAt = (index: number, at: number): ReadPosition =>
    port.partitions ? { token, offset } : { token: port.tokenFor(index), offset: at };
  // TypeScript does not narrow Q from the check of `question.kind`.
  return { answer: answer as AnswerTo<Q>, positionAt };
}

async function readFrom<Q extends HistoryQuestion>(
  source: HistorySource<Q>,
  consistency: Consistency,
  { workMs, patienceMs }: Budget,
): Promise<PastRead<Q>> {
  const needs = needsOf(source.question, consistency, source.log);
  const answer = await within(source.ask(needs, workMs), patienceMs, 'read');
  return { answer, positionAt: (index, offset) => ({ token: source.log.tokenFor(index), offset }) };
}

/** Lists transfers of all accounts in a ledger with one partition. */
async function readWhole(
  port: NodePort,
  question: TransfersQuestion,
  consistency: Consistency,
  budget: Budget,
): Promise<TransferWindow> {
  const { answer } = await readFrom(wholeSource(port, question), consistency, budget);
  const placeAfter: TransferWindow['placeAfter'] = (index) => {
    const { effectiveTime, timestamp, offset } = answer.transfers[index] as PastTransfer;
    return { asOf: answer.asOf, place: { time: question.by === 'posting' ? 0 : (effectiveTime ?? timestamp), offset } };
  };
  return { answer, placeAfter };
}

/** The projection that answers a query, and the log that the query's offsets refer to. */
interface HistorySource<Q extends HistoryQuestion> {
  readonly log: Pick<GroupPort, 'position' | 'tokenFor'>;
  readonly question: Q;
  ask(needs: AsOf, deadlineMs: number): Promise<AnswerTo<Q>>;
}

function wholeSource<Q extends HistoryQuestion>(port: NodePort, question: Q): HistorySource<Q> {
  return {
    log: port,
    question,
    ask: async (needs, deadlineMs) => {
      if (port.history) return port.history(question, needs, deadlineMs);
      throw new Fault('UNAVAILABLE', 'NO_PROJECTION', 'This node keeps no history; ask another one.');
    },
  };
}

/** Lists transfers of all accounts, merged from all partitions. */
function readAll(
  port: NodePort,
  partitions: LedgerPartitions,
  question: TransfersQuestion,
  deadlineMs: number,
): Promise<TransferWindow> {
  const until = performance.now() + deadlineMs;
  const needs = Array.from({ length: partitions.count }, (_, partition): AsOf => {
    return question.after ? ANYTHING : { index: port.group(partition).position().appliedIndex, offset: -1 };
  });
  return mergedTransfers(question, partitions.count, async (partition, asked) => {
    const time = Math.max(LEAST_WORK, until - performance.now());
    const found = await partitions.history(partition, asked, needs[partition] ?? ANYTHING, time);
    return { ...found, transfers: found.transfers.map((past) => outside(port.ledger, past)) };
  });
}

/** Routes a query about one account to that account's partition, which has its whole history. */
function partitionSource<Q extends HistoryQuestion>(
  port: NodePort,
  partitions: LedgerPartitions,
  asked: Q,
): HistorySource<Q> {
  const { account = 0 } = asked;
  const partition = partitionOfHandle(account);
  const question = { ...asked, account: innerHandle(account) };
  return {
    log: port.group(partition),
    question,
    ask: async (needs, deadlineMs) => {
      const answer = await partitions.history(partition, question, needs, deadlineMs);
      if (!('transfers' in answer)) return answer;
      return { ...answer, transfers: answer.transfers.map((past) => outside(port.ledger, past)) };
    },
  };
}

/** Replaces the partition-local account handles with cluster-wide ones. */
function outside(reader: LedgerReader, past: PastTransfer): PastTransfer {
  const handleOf = (name: string): number => reader.account(name)?.handle ?? 0;
  return { ...past, debitHandle: handleOf(past.debitAccount), creditHandle: handleOf(past.creditAccount) };
}

function needsOf(question: HistoryQuestion, consistency: Consistency, log: Pick<GroupPort, 'position'>): AsOf {
  if (question.kind === 'transfers' && question.after) return question.after.asOf;
  const { appliedIndex, offset } = log.position();
  const wanted = question.kind === 'balance' && 'offset' in question.at ? question.at.offset : -1;
  if (wanted > offset) {
    const message = `There is no record at offset ${wanted} yet; the last one is at ${offset}.`;
    throw new Fault('OUT_OF_RANGE', 'OFFSET_NOT_REACHED', message, { details: { next_offset: String(offset + 1) } });
  }
  const isContent = consistency.level === 'STALE' && consistency.maxStalenessMs === 0;
  return { index: isContent ? ANYTHING.index : appliedIndex, offset: wanted };
}
