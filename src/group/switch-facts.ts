/** Collects what a version entry says besides its version. */
import { UNHELD_POSTS_VERSION } from '../ledger/commands/versions';
import { decodeRulesVersion } from '../ledger/rules-versions';
import { type SwitchFacts } from '../ledger/tables/tables';
import { BatchKind, payloadOf, readHeader } from '../log/batch';
import { type LogStore } from '../log/log-store';
import { type EventLog } from '../platform/environment';

const READ_BYTES = 1 << 20;
/** Each call reads at most this many parts of the log, so that a leader soon notices that it has been replaced. */
const READS_PER_CALL = 1_024;

interface SwitchFactsOptions {
  readonly log: Pick<LogStore, 'firstIndex' | 'lastIndex' | 'read'>;
  readonly activeVersion: () => number;
  readonly appliedIndex: () => number;
  readonly isPartitioned: () => boolean;
  readonly events: EventLog;
}

/** Rules version 6 did not store the offset at which it took effect, so this searches the log for its entry. */
export class SwitchFactsFinder {
  private nextIndex = 0;
  private lastIndex: number | undefined;

  constructor(private readonly options: SwitchFactsOptions) {}

  /** Resolves to undefined if the search has to be continued by a later call. */
  async find(): Promise<SwitchFacts | undefined> {
    const { activeVersion, isPartitioned, events } = this.options;
    try {
      const unheldPostsFrom = activeVersion() === UNHELD_POSTS_VERSION ? await this.searchLog() : 0;
      return unheldPostsFrom === undefined ? undefined : { isPartitioned: isPartitioned(), unheldPostsFrom };
    } catch (error) {
      // The read has started the repair of a damaged segment, or retention has just removed the segment.
      events.warn({ err: error }, 'new rules wait, because the log could not be read; trying again');
      return undefined;
    }
  }

  /** Resolves to 0 if retention has removed the entry. */
  private async searchLog(): Promise<number | undefined> {
    const { log, appliedIndex } = this.options;
    const lastIndex = (this.lastIndex ??= appliedIndex());
    for (let reads = 0; reads < READS_PER_CALL; reads++) {
      this.nextIndex = Math.max(this.nextIndex, log.firstIndex);
      if (this.nextIndex > lastIndex) return 0;
      for (const batch of await log.read(this.nextIndex, READ_BYTES)) {
        const { kind, index, baseOffset } = readHeader(batch);
        if (kind === BatchKind.Version && decodeRulesVersion(payloadOf(batch)) === UNHELD_POSTS_VERSION)
          return baseOffset;
        this.nextIndex = index + 1;
      }
    }
    return undefined;
  }
}
