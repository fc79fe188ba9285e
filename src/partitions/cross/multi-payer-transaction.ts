import { type GroupPosition } from '../../group/node-port';
import {
  type CrossTransferStep,
  type Encoded,
  type CrossTransferRequest,
  type ReserveCrossTransferCommand,
  type StartCrossTransferCommand,
} from '../../ledger/commands/commands';
import { decodeOutcomeRow, OutcomeFlag } from '../../ledger/commands/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type CrossTransferView } from '../../ledger/cross-transfer-views';
import { type MultiPayerInfo } from '../../ledger/tables/cross-transfer-table';
import { type AppliedRecord } from './cross-transfer-batcher';
import { finalOutcomeOf, assertSettled, reservationOf } from './cross-transfer-steps';
import { hasResult, isOpen, isRefusedBefore, isReplay, linkedResults, resultOf } from './multi-payer-results';

/** A transfer of a multi-payer transaction, as the deciding partition stores it. */
export interface Proposal extends CrossTransferView {
  readonly transfer: CrossTransferRequest;
  readonly multiPayer: MultiPayerInfo;
}

/** The final result of a transfer. */
export interface FinalResult {
  readonly outcome: Buffer;
  /** Raft index of the decision. */
  readonly index: number;
  /** The positions of the transfer's steps in other partitions. */
  readonly others: readonly GroupPosition[];
}

export interface MultiPayerTransactionOptions {
  /** The partition that decides the transaction. */
  readonly partition: number;
  /** How long to wait for other partitions before the transaction is cancelled, in milliseconds. */
  readonly responseTimeoutMs: number;
  readonly isDriving: () => boolean;
  /** Returns the start offset of the oldest transfer that this partition has not finished. */
  readonly oldest: (start: number) => number;
  /** Returns the code of a ledger. A ledger has the same number in all partitions. */
  readonly ledgerCode: (number: number) => string;
  /**
   * Submits the records, and retries until they are applied. Resolves to undefined if this node no longer leads the
   * deciding partition, or after the timeout.
   */
  readonly submitWithRetries: (
    partition: number,
    records: () => readonly CrossTransferStep[],
    timeoutMs?: number,
  ) => Promise<readonly AppliedRecord[] | undefined>;
}

type Responses = readonly (AppliedRecord | undefined)[];

const { OK, PARTITION_UNAVAILABLE, PENDING_TRANSFER_NOT_FOUND } = ResultCode;

/**
 * Drives a multi-payer transaction, whose payers are in several partitions, through its steps (see cross-transfer.ts).
 * Every step is idempotent, so this node or another one can repeat it.
 */
export class MultiPayerTransaction {
  /** @param proposals all transfers of the transaction, in order */
  constructor(
    private readonly proposals: readonly Proposal[],
    private readonly options: MultiPayerTransactionOptions,
  ) {}

  /**
   * @param reply called with the final result of each transfer, as soon as it is visible in all partitions
   * @returns false if this node could not continue
   */
  async run(reply: (finalResults: readonly FinalResult[]) => void): Promise<boolean> {
    const { isDriving, responseTimeoutMs } = this.options;
    const startResponses = await this.begin(responseTimeoutMs);
    const results = await this.resultsOf(startResponses);
    if (!isDriving()) return false;
    const decided = await this.decide(results);
    if (decided === undefined || decided.some((record) => hasResult(record, PENDING_TRANSFER_NOT_FOUND))) return false;
    const posts = decided.every((record) => hasResult(record, OK));
    // A refusal changes no balances, so it can be reported before the cleanup.
    if (!posts && !startResponses.every(isReplay)) {
      const flags = startResponses.some(isRefusedBefore) ? OutcomeFlag.REPLAYED | OutcomeFlag.REFUSED_BEFORE : 0;
      reply(decided.map((record, i) => this.finalResultOf(i, record, record.index, flags)));
    }
    // A partition that timed out may have started its transfer, or may still do so. Wait for it, so that its transfer
    // can be ended.
    const begun = startResponses.every(hasResponded) ? startResponses : await this.begin(Infinity);
    if (!begun.every(hasResponded)) return false;
    if (begun.every(isReplay)) reply(begun.map((record, i) => this.payerResultOf(i, record, 0, OutcomeFlag.REPLAYED)));
    else if (!(await this.settle(begun, decided, posts, reply))) return false;
    return this.finish(begun);
  }

  /** Asks the payers' partitions to hold the amounts. The response is undefined for a partition that timed out. */
  private async begin(timeoutMs: number): Promise<Responses> {
    const starts = this.proposals.map((proposal) => (): CrossTransferStep => this.startOf(proposal));
    return this.inPayersPartitions(starts, timeoutMs);
  }

  private startOf({
    multiPayer: spread,
    start,
    subject,
    to,
    transfer,
    encoded,
    holdStart,
    payeeRefusal,
  }: Proposal): Encoded<StartCrossTransferCommand> {
    const { oldest, partition } = this.options;
    const { digest, from } = spread;
    const proposal = { partition, start, oldest: oldest(start), subject };
    const reversed = transfer.kind === 'refer' ? holdStart : undefined;
    return {
      kind: 'start_crossing',
      transfer: encoded,
      from,
      to,
      reversed,
      payeeRefusal,
      multiPayer: { digest, proposal },
    };
  }

  /**
   * Submits each record to its payer's partition.
   * @param records one for each transfer, or undefined to skip that transfer
   * @returns the response for each transfer
   */
  private async inPayersPartitions(
    records: readonly ((() => CrossTransferStep) | undefined)[],
    timeoutMs = Infinity,
  ): Promise<Responses> {
    const responses = new Map<number, AppliedRecord | undefined>();
    const partitions = new Set(this.proposals.map(({ multiPayer: spread }) => spread.from));
    const write = async (partition: number): Promise<void> => {
      const indexes = [...records.keys()].filter((i) => records[i] && this.proposals[i]?.multiPayer.from === partition);
      if (indexes.length === 0) return;
      const commands = (): CrossTransferStep[] => indexes.flatMap((i) => records[i]?.() ?? []);
      const applied = await this.options.submitWithRetries(partition, commands, timeoutMs);
      indexes.forEach((position, i) => responses.set(position, applied?.[i]));
    };
    await Promise.all([...partitions].map(write));
    return records.map((_, i) => responses.get(i));
  }

  /** Determines the result to decide for each transfer. It is ignored if a decision is already in the log. */
  private async resultsOf(startResponses: Responses): Promise<readonly ResultCode[]> {
    // The transaction was already executed, so there is nothing to decide. A caller that sees this placeholder result
    // has to retry.
    if (startResponses.every(isReplay)) return startResponses.map(() => PARTITION_UNAVAILABLE);
    const begun = startResponses.map(resultOf);
    if (begun.some((result) => result !== OK)) return linkedResults(begun, startResponses.findIndex(isRefusedBefore));
    const records = startResponses as readonly AppliedRecord[];
    return linkedResults(await Promise.all(records.map((record, i) => this.reserve(i, record))), -1);
  }

  private async reserve(at: number, begun: AppliedRecord): Promise<ResultCode> {
    const { ledgerCode, submitWithRetries, responseTimeoutMs } = this.options;
    const proposal = this.proposals[at] as Proposal;
    const { amount, ledgerNumber, scale } = decodeOutcomeRow(begun.outcome);
    const crossTransfer = { ...proposal, ledger: ledgerCode(ledgerNumber), scale, amount };
    const record = reservationOf(crossTransfer, referenceTo(proposal, begun));
    const reserved = await submitWithRetries(proposal.to, () => [record], responseTimeoutMs);
    return reserved?.[0] ? decodeOutcomeRow(reserved[0].outcome).result : PARTITION_UNAVAILABLE;
  }

  private decide(results: readonly ResultCode[]): Promise<readonly AppliedRecord[] | undefined> {
    return this.options.submitWithRetries(this.options.partition, () =>
      this.proposals.map(({ start }, i) => ({ kind: 'decide_crossing', start, result: results[i] ?? OK })),
    );
  }

  /** Applies the decision in all partitions. Returns false if this node could not continue. */
  private async settle(
    begun: readonly AppliedRecord[],
    decided: readonly AppliedRecord[],
    posts: boolean,
    reply: (finalResults: readonly FinalResult[]) => void,
  ): Promise<boolean> {
    const decisions = begun.map((record, i) => {
      const result = decodeOutcomeRow((decided[i] as AppliedRecord).outcome).result;
      const { offset: start } = decodeOutcomeRow(record.outcome);
      return isOpen(record) ? (): CrossTransferStep => ({ kind: 'decide_crossing', start, result }) : undefined;
    });
    const [payers, payees] = await Promise.all([
      this.inPayersPartitions(decisions),
      Promise.all(begun.map((record, i) => this.settlePayee(i, record, posts))),
    ]);
    const isFullySettled = begun.every((record, i) => !isOpen(record) || (payers[i] && payees[i]));
    if (!isFullySettled) return false;
    // If another node has already finished some transfers, their outcomes are gone. The caller then gets the result by
    // retrying.
    const isKnown = payers.every((record) => record && !hasResult(record, PENDING_TRANSFER_NOT_FOUND));
    if (posts && isKnown) {
      const finalResults = begun.map(({ outcome }, i) => {
        const flags = outcome.readUInt16LE(2) & OutcomeFlag.OPENED_DEBIT;
        const finalResult = this.payerResultOf(i, payers[i] as AppliedRecord, decided[i]?.index ?? 0, flags);
        return { ...finalResult, others: [...finalResult.others, payees[i] as GroupPosition] };
      });
      reply(finalResults);
    }
    return true;
  }

  private async settlePayee(at: number, begun: AppliedRecord, posts: boolean): Promise<GroupPosition | undefined> {
    if (!isOpen(begun)) return undefined;
    const proposal = this.proposals[at] as Proposal;
    const { to } = proposal;
    const position = referenceTo(proposal, begun);
    const settled = await this.options.submitWithRetries(to, () => [{ kind: 'settle_crossing', ...position, posts }]);
    if (settled?.[0] === undefined) return undefined;
    assertSettled(settled[0], { ...position, to, posts });
    return { group: to, index: settled[0].index };
  }

  /**
   * Finishes in the payers' partitions first. Once the deciding partition has finished, no driver would find transfers
   * that are still open there.
   */
  private async finish(begun: readonly AppliedRecord[]): Promise<boolean> {
    const { partition, submitWithRetries } = this.options;
    const records = begun.map((record) => {
      const starts = [decodeOutcomeRow(record.outcome).offset];
      return isOpen(record) ? (): CrossTransferStep => ({ kind: 'finish_crossings', starts }) : undefined;
    });
    const finished = await this.inPayersPartitions(records);
    if (finished.some((record, i) => records[i] && !record)) return false;
    const starts = this.proposals.map(({ start }) => start);
    return (await submitWithRetries(partition, () => [{ kind: 'finish_crossings', starts }])) !== undefined;
  }

  /** @param decided Raft index of the transaction's decision */
  private payerResultOf(at: number, record: AppliedRecord, decided: number, flags: number): FinalResult {
    const group = this.proposals[at]?.multiPayer.from ?? 0;
    return { ...this.finalResultOf(at, record, decided, flags), others: [{ group, index: record.index }] };
  }

  private finalResultOf(at: number, { outcome }: AppliedRecord, index: number, flags: number): FinalResult {
    const reply = finalOutcomeOf(this.proposals[at] as Proposal, outcome);
    reply.writeUInt16LE(reply.readUInt16LE(2) | flags, 2);
    return { outcome: reply, index, others: [] };
  }
}

/**
 * Identifies the transfer in the payee's partition. `oldest` is 0, because only the payer's partition knows which of
 * its transfers are finished.
 */
function referenceTo(
  { multiPayer: spread }: Proposal,
  begun: AppliedRecord,
): Pick<ReserveCrossTransferCommand, 'from' | 'start' | 'oldest'> {
  return { from: spread.from, start: decodeOutcomeRow(begun.outcome).offset, oldest: 0 };
}

function hasResponded(record: AppliedRecord | undefined): record is AppliedRecord {
  return record !== undefined;
}
