import { encodeCommands } from '../codecs/command-codec';
import { type Condition, conditionsOfMember } from '../commands/conditions';
import { formatId } from '../commands/identifiers';
import { ResultCode } from '../commands/result-codes';
import { type SplitFields, type SplitRecord } from '../codecs/split-fields';
import { type IdSource, idFieldsOf } from '../codecs/transfer-fields';
import { type ApplyContext } from '../rules/apply-context';
import { sendLegs } from '../splits/send-legs';
import { type Leg, legCommand } from '../splits/split';
import { type SplitNote, decodeSplitNote } from '../splits/split-note';
import { type Split, SplitRules } from '../splits/split-rules';
import { findClaim } from '../tables/claim-rows';
import { NoteKind } from '../tables/note-table';
import { type LegacyTransferRules } from './legacy-transfer-rules';

/** Applies ordinary records, each preceded by its length, and writes one outcome for each. */
type ApplyRecords = (body: Buffer, count: number) => void;

/** The rules for splits in version 4, whose legs may be the first steps of cross-partition transfers. */
export class LegacySplitRules extends SplitRules<LegacyTransferRules> {
  private applyRecords: ApplyRecords | undefined;

  /** Like `apply`, for a split that was prepared for several partitions. Its legs are applied as step records. */
  applyAcross(records: readonly SplitRecord[], context: ApplyContext, applyRecords: ApplyRecords): void {
    this.applyRecords = applyRecords;
    this.apply(records, context);
    this.applyRecords = undefined;
  }

  protected override isIdUsed(key: IdSource): boolean {
    return super.isIdUsed(key) || this.tables.notes.find(NoteKind.TRANSACTION_MEMBER, key.id.words) !== undefined;
  }

  protected override legsOf(request: SplitFields, time: number): readonly Leg[] | ResultCode {
    return request.resultWithoutLegs ?? super.legsOf(request, time);
  }

  protected override execute(split: Split, legs: readonly Leg[] | ResultCode, context: ApplyContext): void {
    const { waiting } = this.rules;
    const hasNoLegs = typeof legs === 'number' || legs.length === 0;
    if (waiting.isRetired || this.mustWait(split.request, legs) || (hasNoLegs && this.isIdInDoubt(split)))
      this.writeResult(split, waiting.postponeAll(), context);
    else super.execute(split, legs, context);
  }

  protected override keepsLegs({ request }: Split, isIdUsedUp: boolean): boolean {
    return isIdUsedUp || request.partitions !== undefined;
  }

  protected override decideLegs(split: Split, legs: readonly Leg[], context: ApplyContext): void {
    if (this.applyRecords === undefined) return super.decideLegs(split, legs, context);
    const { records, request } = split;
    const size = legs.length;
    const transactionDigest = this.transactionDigestOf(split);
    const commands = legs.map((leg, index) => {
      const position = { id: (records[index] as SplitRecord).id, index, size };
      const command = legCommand(request, leg, position, conditionsOfMember(request.conditions, index, size));
      return command.kind === 'start_crossing' ? { transactionDigest, ...command } : command;
    });
    this.applyRecords(encodeCommands(commands), size);
  }

  protected override failedConditionOf(request: SplitFields, computed: ResultCode): Condition | undefined {
    const { conditions, resultWithoutLegs } = request;
    if (resultWithoutLegs === undefined) return super.failedConditionOf(request, computed);
    return resultWithoutLegs === ResultCode.CONDITION_FAILED ? conditions[0] : undefined;
  }

  /**
   * Returns the note of an earlier split that has used up this id. Cross-partition legs may have been cancelled without
   * using up the id, in which case the legs have to be computed again.
   */
  protected override findEarlierSplit({ key, records }: Split): SplitNote | undefined {
    const { crossTransfers, notes, transactions, transfers } = this.tables;
    const bytes = notes.find(NoteKind.SPLIT, key.id.words);
    if (bytes === undefined) return undefined;
    const isKnown = ({ id }: SplitRecord): boolean => {
      const { words } = idFieldsOf(id).id;
      const undecidedTransfers = crossTransfers.undecidedWith(transfers.hashOf(words, 0));
      return (
        transfers.findId(id) >= 0 || undecidedTransfers.some((open) => open.id.every((part, i) => part === words[i]))
      );
    };
    return transactions.find(key.source, key.id) >= 0 || records.some(isKnown) ? decodeSplitNote(bytes) : undefined;
  }

  /**
   * Whether another transaction may be about to use the split's id. If the split has legs, the rules for transactions
   * make this check.
   */
  private isIdInDoubt({ request, key }: Split): boolean {
    const { crossTransfers, transfers } = this.tables;
    if (request.mayWait !== true || !this.rules.waiting.isActive) return false;
    const isInFlight = crossTransfers.hasOpen && crossTransfers.hasUndecidedTransaction(formatId(request.id));
    return isInFlight || findClaim(transfers, key.id, true)?.isElsewhere === true;
  }

  /**
   * Whether the split has to wait for cross-partition transfers in flight. Those transfers may change the amount that a
   * send can pay or the amount that is left on hold, or may open one of the accounts.
   */
  private mustWait(request: SplitFields, legs: readonly Leg[] | ResultCode): boolean {
    const { order, mayWait } = request;
    const { tables } = this;
    const { provisional, waiting } = this.rules;
    if (mayWait !== true || !waiting.isActive || request.resultWithoutLegs !== undefined) return false;
    const readAccounts = [...(order.action === 'send' ? order.sources : []), ...request.conditions];
    if (readAccounts.some(({ account }) => provisional.isInDoubt(tables.accounts.findText(account)))) return true;
    if (!tables.crossTransfers.hasOpen || order.action === 'reverse') return false;
    if (order.action !== 'send')
      return order.targets.some(({ id }) => waiting.isHoldChanging(tables.transfers.findId(id)));
    if (legs === ResultCode.INSUFFICIENT_FUNDS)
      return sendLegs(tables, request, order, tables.lastTime, (handle) => waiting.heldInFlight(handle)) !== legs;
    return order.sources.some(({ account }) => waiting.isPassingMoneyOn(tables.accounts.findText(account)));
  }

  /**
   * Returns the digest under which the rules for cross-partition transactions remember a refusal of the legs. A retry
   * has been compared with the original request already, so it takes the digest of a stored refusal, and is then
   * answered from that refusal instead of being decided again.
   */
  private transactionDigestOf({ key, digest }: Split): Buffer {
    const refusal = this.tables.notes.find(NoteKind.TRANSACTION_REFUSAL, key.id.words);
    return refusal?.subarray(0, digest.length) ?? Buffer.from(digest, 'latin1');
  }
}
