import { type GroupPosition } from '../group/node-port';
import {
  type CrossingCommand,
  type CrossingTransfer,
  type ReserveCrossingCommand,
  type StartCrossingCommand,
} from '../ledger/commands/commands';
import { decodeOutcomeRow, OutcomeFlag } from '../ledger/commands/outcome-row';
import { ResultCode } from '../ledger/commands/result-codes';
import { type CrossingView } from '../ledger/crossing-views';
import { type SpreadCrossing } from '../ledger/tables/crossing-table';
import { type AppliedRecord } from './crossing-lane';
import { answerOf, assertSettled, reservationOf } from './crossing-steps';
import { has, isOpen, isRefusedBefore, isRepeat, linkedResults, resultOf } from './spread-group-results';

/** A transfer of a multi-payer transaction, as the deciding partition stores it. */
export interface Proposal extends CrossingView {
  readonly transfer: CrossingTransfer;
  readonly spread: SpreadCrossing;
}

/** The final result of a transfer. */
export interface End {
  readonly outcome: Buffer;
  /** Raft index of the decision. */
  readonly index: number;
  /** The positions of the transfer's steps in other partitions. */
  readonly others: readonly GroupPosition[];
}

export interface SpreadGroupOptions {
  /** The partition that decides the transaction. */
  readonly partition: number;
  /** How long to wait for other partitions before the transaction is cancelled, in milliseconds. */
  readonly silenceMillis: number;
  readonly isDriving: () => boolean;
  /** Returns the start offset of the oldest transfer that this partition has not finished. */
  readonly oldest: (start: number) => number;
  /** Returns the code of a ledger. A ledger has the same number in all partitions. */
  readonly ledgerCode: (number: number) => string;
  /**
   * Submits the records, and retries until they are applied. Resolves to undefined if this node no longer leads the
   * deciding partition, or after the timeout.
   */
  readonly repeat: (
    partition: number,
    records: () => readonly CrossingCommand[],
    patience?: number,
  ) => Promise<readonly AppliedRecord[] | undefined>;
}

type Answers = readonly (AppliedRecord | undefined)[];

const { OK, PARTITION_UNAVAILABLE, PENDING_TRANSFER_NOT_FOUND } = ResultCode;

/**
 * Drives a multi-payer transaction, whose payers are in several partitions, through its steps (see cross-transfer.ts).
 * Every step is idempotent, so this node or another one can repeat it.
 */
export class SpreadGroup {
  /** @param proposals all transfers of the transaction, in order */
  constructor(
    private readonly proposals: readonly Proposal[],
    private readonly options: SpreadGroupOptions,
  ) {}

  /**
   * @param reply called with the final result of each transfer, as soon as it is visible in all partitions
   * @returns false if this node could not continue
   */
  async run(answer: (ends: readonly End[]) => void): Promise<boolean> {
    const { isDriving, silenceMillis } = this.options;
    const asked = await this.begin(silenceMillis);
    const results = await this.resultsOf(asked);
    if (!isDriving()) return false;
    const decided = await this.decide(results);
    if (decided === undefined || decided.some((record) => has(record, PENDING_TRANSFER_NOT_FOUND))) return false;
    const posts = decided.every((record) => has(record, OK));
    // A refusal changes no balances, so it can be reported before the cleanup.
    if (!posts && !asked.every(isRepeat)) {
      const flags = asked.some(isRefusedBefore) ? OutcomeFlag.REPLAYED | OutcomeFlag.REFUSED_BEFORE : 0;
      answer(decided.map((record, i) => this.endOf(i, record, record.index, flags)));
    }
    // A partition that timed out may have started its transfer, or may still do so. Wait for it, so that its transfer
    // can be ended.
    const begun = asked.every(isAnswer) ? asked : await this.begin(Infinity);
    if (!begun.every(isAnswer)) return false;
    if (begun.every(isRepeat)) answer(begun.map((record, i) => this.endOfPayer(i, record, 0, OutcomeFlag.REPLAYED)));
    else if (!(await this.settle(begun, decided, posts, answer))) return false;
    return this.finish(begun);
  }

  /** Asks the payers' partitions to hold the amounts. The response is undefined for a partition that timed out. */
  private async begin(patience: number): Promise<Answers> {
    const starts = this.proposals.map((proposal) => (): CrossingCommand => this.startOf(proposal));
    return this.inPayersPartitions(starts, patience);
  }

  private startOf({ spread, start, subject, to, transfer }: Proposal): StartCrossingCommand {
    const { oldest, partition } = this.options;
    const { digest, from } = spread;
    const proposal = { partition, start, oldest: oldest(start), subject };
    return { kind: 'start_crossing', transfer, from, to, spread: { digest, proposal } };
  }

  /**
   * Submits each record to its payer's partition.
   * @param records one for each transfer, or undefined to skip that transfer
   * @returns the response for each transfer
   */
  private async inPayersPartitions(
    records: readonly ((() => CrossingCommand) | undefined)[],
    patience = Infinity,
  ): Promise<Answers> {
    const answers = new Map<number, AppliedRecord | undefined>();
    const partitions = new Set(this.proposals.map(({ spread }) => spread.from));
    const write = async (partition: number): Promise<void> => {
      const places = [...records.keys()].filter((i) => records[i] && this.proposals[i]?.spread.from === partition);
      if (places.length === 0) return;
      const commands = (): CrossingCommand[] => places.flatMap((i) => records[i]?.() ?? []);
      const applied = await this.options.repeat(partition, commands, patience);
      places.forEach((place, i) => answers.set(place, applied?.[i]));
    };
    await Promise.all([...partitions].map(write));
    return records.map((_, i) => answers.get(i));
  }

  /** Determines the result to decide for each transfer. It is ignored if a decision is already in the log. */
  private async resultsOf(asked: Answers): Promise<readonly ResultCode[]> {
    // The transaction was already executed, so there is nothing to decide. A caller that sees this placeholder result
    // has to retry.
    if (asked.every(isRepeat)) return asked.map(() => PARTITION_UNAVAILABLE);
    const begun = asked.map(resultOf);
    if (begun.some((result) => result !== OK)) return linkedResults(begun, asked.findIndex(isRefusedBefore));
    const records = asked as readonly AppliedRecord[];
    return linkedResults(await Promise.all(records.map((record, i) => this.reserve(i, record))), -1);
  }

  private async reserve(at: number, begun: AppliedRecord): Promise<ResultCode> {
    const { ledgerCode, repeat, silenceMillis } = this.options;
    const proposal = this.proposals[at] as Proposal;
    const { amount, ledgerNumber, scale } = decodeOutcomeRow(begun.outcome);
    const crossing = { ...proposal, ledger: ledgerCode(ledgerNumber), scale, amount };
    const record = reservationOf(crossing, placeOf(proposal, begun));
    const reserved = await repeat(proposal.to, () => [record], silenceMillis);
    return reserved?.[0] ? decodeOutcomeRow(reserved[0].outcome).result : PARTITION_UNAVAILABLE;
  }

  private decide(results: readonly ResultCode[]): Promise<readonly AppliedRecord[] | undefined> {
    return this.options.repeat(this.options.partition, () =>
      this.proposals.map(({ start }, i) => ({ kind: 'decide_crossing', start, result: results[i] ?? OK })),
    );
  }

  /** Applies the decision in all partitions. Returns false if this node could not continue. */
  private async settle(
    begun: readonly AppliedRecord[],
    decided: readonly AppliedRecord[],
    posts: boolean,
    answer: (ends: readonly End[]) => void,
  ): Promise<boolean> {
    const decisions = begun.map((record, i) => {
      const result = decodeOutcomeRow((decided[i] as AppliedRecord).outcome).result;
      const { offset: start } = decodeOutcomeRow(record.outcome);
      return isOpen(record) ? (): CrossingCommand => ({ kind: 'decide_crossing', start, result }) : undefined;
    });
    const [payers, payees] = await Promise.all([
      this.inPayersPartitions(decisions),
      Promise.all(begun.map((record, i) => this.settlePayee(i, record, posts))),
    ]);
    const isWhole = begun.every((record, i) => !isOpen(record) || (payers[i] && payees[i]));
    if (!isWhole) return false;
    // If another node has already finished some transfers, their outcomes are gone. The caller then gets the result by
    // retrying.
    const isKnown = payers.every((record) => record && !has(record, PENDING_TRANSFER_NOT_FOUND));
    if (posts && isKnown) {
      const ends = begun.map(({ outcome }, i) => {
        const flags = outcome.readUInt16LE(2) & OutcomeFlag.OPENED_DEBIT;
        const end = this.endOfPayer(i, payers[i] as AppliedRecord, decided[i]?.index ?? 0, flags);
        return { ...end, others: [...end.others, payees[i] as GroupPosition] };
      });
      answer(ends);
    }
    return true;
  }

  private async settlePayee(at: number, begun: AppliedRecord, posts: boolean): Promise<GroupPosition | undefined> {
    if (!isOpen(begun)) return undefined;
    const proposal = this.proposals[at] as Proposal;
    const { to } = proposal;
    const place = placeOf(proposal, begun);
    const settled = await this.options.repeat(to, () => [{ kind: 'settle_crossing', ...place, posts }]);
    if (settled?.[0] === undefined) return undefined;
    assertSettled(settled[0], { ...place, to, posts });
    return { group: to, index: settled[0].index };
  }

  /**
   * Finishes in the payers' partitions first. Once the deciding partition has finished, no driver would find transfers
   * that are still open there.
   */
  private async finish(begun: readonly AppliedRecord[]): Promise<boolean> {
    const { partition, repeat } = this.options;
    const records = begun.map((record) => {
      const starts = [decodeOutcomeRow(record.outcome).offset];
      return isOpen(record) ? (): CrossingCommand => ({ kind: 'finish_crossings', starts }) : undefined;
    });
    const finished = await this.inPayersPartitions(records);
    if (finished.some((record, i) => records[i] && !record)) return false;
    const starts = this.proposals.map(({ start }) => start);
    return (await repeat(partition, () => [{ kind: 'finish_crossings', starts }])) !== undefined;
  }

  /** @param decided Raft index of the transaction's decision */
  private endOfPayer(at: number, record: AppliedRecord, decided: number, flags: number): End {
    const group = this.proposals[at]?.spread.from ?? 0;
    return { ...this.endOf(at, record, decided, flags), others: [{ group, index: record.index }] };
  }

  private endOf(at: number, { outcome }: AppliedRecord, index: number, flags: number): End {
    const answer = answerOf(this.proposals[at] as Proposal, outcome);
    answer.writeUInt16LE(answer.readUInt16LE(2) | flags, 2);
    return { outcome: answer, index, others: [] };
  }
}

/**
 * Identifies the transfer in the payee's partition. `oldest` is 0, because only the payer's partition knows which of
 * its transfers are finished.
 */
function placeOf(
  { spread }: Proposal,
  begun: AppliedRecord,
): Pick<ReserveCrossingCommand, 'from' | 'start' | 'oldest'> {
  return { from: spread.from, start: decodeOutcomeRow(begun.outcome).offset, oldest: 0 };
}

function isAnswer(record: AppliedRecord | undefined): record is AppliedRecord {
  return record !== undefined;
}
