/** Collects what a version entry says besides its version. */
import { decodeCommand } from '../ledger/codecs/command-codec';
import { type ResultCode } from '../ledger/commands/result-codes';
import { CONTROLS_VERSION, UNHELD_POSTS_VERSION } from '../ledger/commands/versions';
import { OUTCOME_ROW_BYTES } from '../ledger/records/outcome-row';
import { payerSideOf } from '../ledger/records/payer-side';
import { decodeRulesVersion } from '../ledger/rules-versions';
import { isForLackOfHold, MAX_OLD_REFUSALS, OldRefusals } from '../ledger/tables/old-refusals';
import { type SwitchFacts } from '../ledger/tables/tables';
import { BatchKind, payloadOf } from '../log/batch';
import { chunksIfValid, RecordType } from '../log/chunk';
import { type LogStore } from '../log/log-store';
import { type EventLog } from '../platform/environment';
import { type BatchWithOutcomes, withOutcomes } from './storage/batch-outcomes';
import { type OutcomeManager, readWithRepair } from './storage/outcome-manager';

const READ_BYTES = 1 << 20;
/** Each call reads at most this many parts of the log, so that a leader soon notices that it has been replaced. */
const READS_PER_CALL = 1_024;
/** Writes wait while the partitions have different versions, so a longer search is finished after the switch. */
const READS_BEFORE_SWITCH = 16;

/** The offset at which rules version 5 ended, unless retention has removed that entry. */
type End = number | 'removed';

interface SwitchFactsOptions {
  readonly log: Pick<LogStore, 'firstIndex' | 'firstOffset' | 'read'>;
  readonly readOutcomes: OutcomeManager['read'];
  readonly repairOutcomes: OutcomeManager['repair'];
  readonly activeVersion: () => number;
  /** See RoundTable. */
  readonly unheldPostsFrom: () => number;
  readonly appliedIndex: () => number;
  readonly isPartitioned: () => boolean;
  /** False for the group of a stream. */
  readonly hasLedger: () => boolean;
  /** See `--keep-old-refusals`. */
  readonly keepsOldRefusals: boolean;
  readonly events: EventLog;
}

/**
 * The state shows neither where rules version 5 ended nor which forced posts it refused, so this searches the log up to
 * the entry that activated a later version.
 */
export class SwitchFactsFinder {
  private nextIndex = 0;
  private lastIndex: number | undefined;
  private hasGap = false;
  private readonly refusals = new OldRefusals();

  constructor(private readonly options: SwitchFactsOptions) {}

  /** Resolves to undefined if the search has to be continued by a later call. */
  async find(): Promise<SwitchFacts | undefined> {
    const { activeVersion, hasLedger } = this.options;
    const [version, isPartitioned] = [activeVersion(), this.options.isPartitioned()];
    if (!hasLedger() || version < CONTROLS_VERSION) return { isPartitioned };
    const hasSwitched = version > UNHELD_POSTS_VERSION;
    // Version 5 goes on refusing posts until the switch, so the search has to follow it.
    const end =
      version === CONTROLS_VERSION
        ? undefined
        : await this.trySearch(hasSwitched ? READS_PER_CALL : READS_BEFORE_SWITCH);
    if (end !== undefined) return { isPartitioned, ...this.factsUpTo(end) };
    return hasSwitched ? undefined : { isPartitioned, awaitsOldRefusals: true };
  }

  private async trySearch(maxReads: number): Promise<End | undefined> {
    const { repairOutcomes, events } = this.options;
    try {
      return await readWithRepair(() => this.searchLog(maxReads), repairOutcomes);
    } catch (error) {
      // Retention may just have removed the segment.
      events.warn({ err: error }, 'the log could not be searched for refused forced posts; trying again');
      return undefined;
    }
  }

  private factsUpTo(end: End): SwitchFacts {
    const { keepsOldRefusals, log, events } = this.options;
    const found: SwitchFacts = end === 'removed' ? {} : { unheldPostsFrom: end, ...this.refusals.facts };
    if (keepsOldRefusals) return { unheldPostsFrom: log.firstOffset, ...found, refusesUnheldPosts: true };
    if (this.hasGap)
      events.warn(
        { firstOffset: log.firstOffset },
        'the start of the log is gone; if version 0.3 refused a forced post there, do not deliver that post again',
      );
    if (found.refusesUnheldPosts)
      events.warn(
        { limit: MAX_OLD_REFUSALS },
        'version 0.3 refused too many forced posts without a hold to list them, so all such posts stay refused; use forced transfers',
      );
    return found;
  }

  private async searchLog(maxReads: number): Promise<End | undefined> {
    const { log, appliedIndex, readOutcomes, unheldPostsFrom } = this.options;
    const lastIndex = (this.lastIndex ??= appliedIndex());
    for (let reads = 0; reads < maxReads; reads++) {
      this.hasGap ||= this.nextIndex < log.firstIndex && log.firstOffset > 0;
      this.nextIndex = Math.max(this.nextIndex, log.firstIndex);
      if (this.nextIndex > lastIndex) return 'removed';
      const batches = (await log.read(this.nextIndex, READ_BYTES)).slice(0, lastIndex + 1 - this.nextIndex);
      for await (const entry of withOutcomes(batches, readOutcomes)) {
        const { kind, index, baseOffset } = entry.header;
        const version = kind === BatchKind.Version ? decodeRulesVersion(payloadOf(entry.batch)) : 0;
        if (version === UNHELD_POSTS_VERSION) return baseOffset;
        // Either version 6 was skipped, or its entry is gone.
        if (version > UNHELD_POSTS_VERSION) return unheldPostsFrom() || 'removed';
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
