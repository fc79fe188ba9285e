/** The three forms in which transfers pass through the steps of write-sequence.ts. */
import { memoryFullError } from '../../group/memory-shortage';
import { decodeCommands } from '../../ledger/codecs/command-codec';
import { PACKED_ROW_BYTES } from '../../ledger/codecs/packed-rows';
import { wordsOf } from '../../ledger/codecs/words';
import { type Command } from '../../ledger/commands/commands';
import { burnsId, ResultCode } from '../../ledger/commands/result-codes';
import { FRESH_OK_WORD, OUTCOME_ROW_BYTES, OUTCOME_ROW_WORDS, OutcomeFlag } from '../../ledger/records/outcome-row';
import { type GrowthRefusals } from '../../partitions/growth-check';
import { type Ledger, type PackedResult, type RecordResults } from '../../partitions/ledger';
import { transferAt } from '../../partitions/packed-rows';
import { type Grants } from '../../security/permissions/permissions';
import { allowsExistingAccount, authorizeRows } from '../../security/permissions/write-authorization';
import { RefusedError } from '../../security/refused';
import { type CallContext } from '../call-context';
import { concealOutcomes, concealRows, mayDisclose } from './foreign-results';
import { type TranscodedTransfers } from './transcoded-transfers';
import { countIdConsumingRefusals } from './refusal-quota';
import { asksForBalances, withReturnedBalances } from './returned-balances';
import {
  type CallResult,
  checkBytes,
  type Items,
  ItemsPath,
  knownState,
  mergeOutcomes,
  settle,
  type SubmittedItems,
  type WriteTarget,
} from './submit-items';
import { type CountCall, type WritePath, writeOptions } from './write-sequence';

export type TranscodedResults = Omit<RecordResults, 'outcomes'> & Pick<SubmittedItems, 'outcomes'>;

export class CommandsPath extends ItemsPath {
  override respond(results: CallResult<SubmittedItems>[], count: CountCall): CallResult<SubmittedItems>[] {
    const respondTo = (result: CallResult<SubmittedItems>, i: number): CallResult<SubmittedItems> => {
      if (result instanceof Promise) return result.then((late) => respondTo(late, i));
      if (result.status === 'rejected') return result;
      count(countIdConsumingRefusals(result.value.outcomes));
      const visible = this.visibleOf(this.calls[i] as Items, result.value);
      return visible instanceof Promise ? settle(visible) : result;
    };
    return results.map(respondTo);
  }

  private visibleOf(items: Items, submitted: SubmittedItems): SubmittedItems | Promise<SubmittedItems> {
    const [{ ledger }, { context }] = [this.target, this];
    const concealment = concealOutcomes(ledger, items, submitted.outcomes, submitted.position.token, context);
    const visible = concealment?.then((outcomes) => ({ ...submitted, outcomes })) ?? submitted;
    if (!items.some(asksForBalances)) return visible;
    return Promise.resolve(visible).then((result) => withReturnedBalances(ledger, items, result, context));
  }
}

/** Whether the grants certainly permit the transfers. */
export function permitsTranscoded(
  { partitionCount, reader }: Ledger,
  transcoded: TranscodedTransfers,
  grants: Grants,
): boolean {
  if (grants.allowsAll('transfer') && (!transcoded.hasConditions || grants.allowsAll('read'))) return true;
  // With several partitions, the accounts may have to be fetched from other nodes.
  return (
    partitionCount === 1 &&
    transcoded.everyUse((operation, name) => allowsExistingAccount(grants, reader, operation, name))
  );
}

/** The transcoded transfers of several requests, which become one chunk. */
export class TranscodedPath implements WritePath<RecordResults, TranscodedResults> {
  readonly isEncoded = true;
  /** The grants for which `permitsTranscoded` has held. */
  private readonly checkedGrants: Grants;

  constructor(
    private readonly target: WriteTarget,
    private readonly requests: readonly TranscodedTransfers[],
    private readonly context: CallContext,
  ) {
    this.checkedGrants = context.access.grants;
  }

  describe(): readonly Command[] {
    return this.commands();
  }

  authorize(): void {
    const { grants } = this.context.access;
    if (
      grants === this.checkedGrants ||
      this.requests.every((transcoded) => permitsTranscoded(this.target.ledger, transcoded, grants))
    )
      return;
    throw new RefusedError('POLICY_CHANGED', 'The policy changed during the call. Ask again.');
  }

  commands(): readonly Command[] {
    return this.requests.flatMap(({ records }) => decodeCommands(records));
  }

  submit(growth: GrowthRefusals | undefined): Promise<RecordResults> {
    const { context, requests, target } = this;
    refuseWhole(growth);
    return target.writer.submitRecords(
      requests.map(({ records }) => records),
      requests.reduce((sum, { count }) => sum + count, 0),
      writeOptions(context, (bytes) => checkBytes(bytes, target.limits, 'transfers')),
    );
  }

  respond(results: RecordResults, count: CountCall): TranscodedResults | Promise<TranscodedResults> {
    const { context } = this;
    context.budget.timeline?.noteOutcomes(results.outcomes);
    this.requests.forEach((_, i) => count(i === 0 ? countIdConsumingRefusals(results.outcomes) : 0));
    if (!results.outcomes.some(({ result }) => result === ResultCode.CONDITION_FAILED || mayDisclose(result)))
      return results;
    const commands = this.commands();
    const merged = mergeOutcomes(commands, results.outcomes, 'transfers');
    const concealment = concealOutcomes(this.target.ledger, commands, merged, results.token, context);
    return concealment?.then((outcomes) => ({ ...results, outcomes })) ?? { ...results, outcomes: merged };
  }
}

/** Packed rows whose format has been validated. */
export class RowsPath implements WritePath<PackedResult, PackedResult> {
  readonly isEncoded = true;

  constructor(
    private readonly target: WriteTarget,
    private readonly rows: Buffer,
    private readonly context: CallContext,
  ) {}

  describe(): readonly Command[] {
    return this.rows.length > 0 ? [transferAt(this.rows, 0)] : [];
  }

  authorize(): Promise<void> {
    return authorizeRows(this.context.access, this.rows, knownState(this.target.ledger, this.context.budget));
  }

  commands(): readonly Command[] {
    return Array.from({ length: this.rows.length / PACKED_ROW_BYTES }, (_, i) => transferAt(this.rows, i));
  }

  submit(growth: GrowthRefusals | undefined): Promise<PackedResult> {
    refuseWhole(growth);
    return this.target.writer.submitRows(this.rows, writeOptions(this.context));
  }

  respond(answer: PackedResult, count: CountCall): PackedResult | Promise<PackedResult> {
    count(countIdConsumingRows(answer.outcomes));
    const concealment = concealRows(this.target.ledger, this.rows, answer.outcomes, answer.token, this.context);
    return concealment?.then((outcomes) => ({ ...answer, outcomes })) ?? answer;
  }
}

/** The encoded forms have no outcome for a transfer that reaches no log. */
function refuseWhole(growth: GrowthRefusals | undefined): void {
  if (growth) throw memoryFullError(growth.shortage, 'these transfers');
}

/**
 * Like `countIdConsumingRefusals`, for encoded outcomes. Nearly all outcomes are successful, and a successful outcome
 * is skipped after a single comparison.
 */
function countIdConsumingRows(outcomes: Buffer): number {
  const words = wordsOf(outcomes, outcomes.length);
  let count = 0;
  for (let row = 0; row < words.length / OUTCOME_ROW_WORDS; row++) {
    if (words[row * OUTCOME_ROW_WORDS] === FRESH_OK_WORD) continue;
    const at = row * OUTCOME_ROW_BYTES;
    const result: ResultCode = outcomes.readUInt8(at);
    if (result === ResultCode.OK || (outcomes.readUInt16LE(at + 2) & OutcomeFlag.REPLAYED) !== 0) continue;
    if (burnsId(result)) count++;
  }
  return count;
}
