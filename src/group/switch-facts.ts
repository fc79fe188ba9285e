/** Collects what a version entry says besides its version. */
import { decodeCommand } from '../ledger/codecs/command-codec';
import { type ResultCode } from '../ledger/commands/result-codes';
import { CONTROLS_VERSION, KEPT_REFUSALS_VERSION, UNHELD_POSTS_VERSION } from '../ledger/commands/versions';
import { OUTCOME_ROW_BYTES } from '../ledger/records/outcome-row';
import { payerSideOf } from '../ledger/records/payer-side';
import { decodeRulesVersion } from '../ledger/rules-versions';
import { type LedgerState } from '../ledger/state';
import { ForcedTransferSearch } from '../ledger/tables/forced-transfer-search';
import { isForLackOfHold, MAX_OLD_REFUSALS, OldRefusals } from '../ledger/tables/old-refusals';
import { type SwitchFacts } from '../ledger/tables/tables';
import { BatchKind, payloadOf } from '../log/batch';
import { chunksIfValid, RecordType } from '../log/chunk';
import { type LogStore } from '../log/log-store';
import { type EventLog } from '../platform/environment';
import { yieldToEventLoop } from '../platform/waiting';
import { type BatchWithOutcomes, withOutcomes } from './storage/batch-outcomes';
import { type OutcomeManager, readWithRepair } from './storage/outcome-manager';

const READ_BYTES = 1 << 20;
const READ_ROWS = 512;
/** Each call reads at most this many parts of the log and of the rows, so that a leader soon notices that it has been replaced. */
const READS_PER_CALL = 1_024;
/** Writes wait while the partitions have different versions, so a longer search is finished after the switch. */
const READS_BEFORE_SWITCH = 16;

/** The offset at which rules version 5 ended, unless retention has removed that entry. */
type End = number | 'removed';

interface SwitchFactsOptions {
  readonly log: Pick<LogStore, 'firstIndex' | 'firstOffset' | 'read'>;
  readonly readOutcomes: OutcomeManager['read'];
  readonly repairOutcomes: OutcomeManager['repair'];
  readonly state: Pick<LedgerState, 'rulesVersion' | 'oldPosts' | 'transfers'>;
  readonly appliedIndex: () => number;
  readonly isPartitioned: () => boolean;
  /** False for the group of a stream. */
  readonly hasLedger: () => boolean;
  readonly events: EventLog;
}

/**
 * The state shows neither where rules version 5 ended nor which forced posts it refused, so this searches the log up to
 * the entry that activated a later version. If the log may lack a refusal, the facts keep all posts without a hold refused.
 * Only the leader searches, and every node takes the result from the entry.
 */
export class SwitchFactsFinder {
  private nextIndex = 0;
  private lastIndex: number | undefined;
  /** The log lacks the refusals before this offset. */
  private gapEnd = 0;
  private end: End | undefined;
  private readonly forcedTransfers = new ForcedTransferSearch();
  private readonly refusals = new OldRefusals();

  constructor(private readonly options: SwitchFactsOptions) {}

  /** Resolves to undefined if the search has to be continued by a later call. */
  async find(): Promise<SwitchFacts | undefined> {
    const { state, hasLedger } = this.options;
    const [version, isPartitioned] = [state.rulesVersion, this.options.isPartitioned()];
    // Programs may rely on the result of an earlier search, so a log that has been trimmed since must not change it.
    const isSettled = version >= KEPT_REFUSALS_VERSION && !state.oldPosts.awaitsOldRefusals;
    if (!hasLedger() || version < CONTROLS_VERSION || isSettled) return { isPartitioned };
    const hasSwitched = version > UNHELD_POSTS_VERSION;
    // Version 5 goes on refusing posts until the switch, so the search has to follow it.
    const facts =
      version === CONTROLS_VERSION
        ? undefined
        : await this.trySearch(hasSwitched ? READS_PER_CALL : READS_BEFORE_SWITCH);
    if (facts !== undefined) return { isPartitioned, ...facts };
    return hasSwitched ? undefined : { isPartitioned, awaitsOldRefusals: true };
  }

  private async trySearch(maxReads: number): Promise<SwitchFacts | undefined> {
    const { repairOutcomes, events } = this.options;
    try {
      const end = (this.end ??= await readWithRepair(() => this.searchLog(maxReads), repairOutcomes));
      if (end === undefined) return undefined;
      const mayLackRefusals = await this.mayLackRefusals(end, maxReads);
      return mayLackRefusals === undefined ? undefined : this.factsUpTo(end, mayLackRefusals);
    } catch (error) {
      // Retention may just have removed the segment.
      events.warn({ err: error }, 'the log could not be searched for refused forced posts; trying again');
      return undefined;
    }
  }

  /** Resolves to undefined if more rows have to be read. */
  private async mayLackRefusals(end: End, maxReads: number): Promise<boolean | undefined> {
    const { state } = this.options;
    const start = state.oldPosts.firstOffset;
    if (this.gapEnd <= start) return false;
    const knownEnd = end === 'removed' ? state.oldPosts.unheldPostsFrom || undefined : end;
    if (knownEnd !== undefined) return knownEnd > start;
    // The state of a cluster that began with version 6 looks the same, and its posts should go on paying.
    for (let reads = 0; reads < maxReads; reads++) {
      const isFound = this.forcedTransfers.step(state.transfers, this.gapEnd, READ_ROWS);
      if (isFound !== undefined) return isFound;
      await yieldToEventLoop();
    }
    return undefined;
  }

  private factsUpTo(end: End, mayLackRefusals: boolean): SwitchFacts {
    const found: SwitchFacts = end === 'removed' ? {} : { unheldPostsFrom: end, ...this.refusals.facts };
    if (!mayLackRefusals && !found.refusesUnheldPosts) return found;
    const cause = mayLackRefusals ? 'may be missing from the log' : `are more than ${MAX_OLD_REFUSALS}`;
    this.options.events.warn(
      {},
      `the forced posts that version 0.3 refused ${cause}, so all posts without a hold stay refused; use forced transfers`,
    );
    return { ...found, refusesUnheldPosts: true };
  }

  private async searchLog(maxReads: number): Promise<End | undefined> {
    const { log, appliedIndex, readOutcomes, state } = this.options;
    const lastIndex = (this.lastIndex ??= appliedIndex());
    for (let reads = 0; reads < maxReads; reads++) {
      if (this.nextIndex < log.firstIndex) this.gapEnd = Math.max(this.gapEnd, log.firstOffset);
      this.nextIndex = Math.max(this.nextIndex, log.firstIndex);
      if (this.nextIndex > lastIndex) return 'removed';
      const batches = (await log.read(this.nextIndex, READ_BYTES)).slice(0, lastIndex + 1 - this.nextIndex);
      for await (const entry of withOutcomes(batches, readOutcomes)) {
        const { kind, index, baseOffset } = entry.header;
        const version = kind === BatchKind.Version ? decodeRulesVersion(payloadOf(entry.batch)) : 0;
        // Only `repartition` begins a log with a version, and that of 0.4.0 and earlier left the refusals out.
        if (index === 1 && version === CONTROLS_VERSION) this.gapEnd = Infinity;
        if (version === UNHELD_POSTS_VERSION) return baseOffset;
        // Either version 6 was skipped, or its entry is gone.
        if (version > UNHELD_POSTS_VERSION) return state.oldPosts.unheldPostsFrom || 'removed';
        if (kind === BatchKind.Records) this.collectRefusals(entry);
        this.nextIndex = index + 1;
      }
    }
    return undefined;
  }

  private collectRefusals({ batch, outcomes }: BatchWithOutcomes): void {
    let row = 0;
    for (const chunk of chunksIfValid(payloadOf(batch))) {
      const hasCommands = chunk.type === RecordType.Ledger && chunk.width === 0;
      for (let i = 0; hasCommands && i < chunk.count; i++) {
        const result: ResultCode = outcomes.readUInt8((row + i) * OUTCOME_ROW_BYTES);
        if (!isForLackOfHold(result)) continue;
        const command = decodeCommand(chunk.record(i));
        this.refusals.addRequest(command && payerSideOf(command), result);
      }
      row += chunk.count;
    }
  }
}
