import { LogRangeError } from '../log/log-errors';
import type { LogStore } from '../log/log-store';
import type { FetchResult, FetchedBatch, FetchSource } from '../log/fetched-batches';
import type { ChangeSignal } from '../platform/change-signal';
import { withOutcomes } from './storage/batch-outcomes';
import {
  firstMissingOutcome,
  type OutcomeDamageError,
  type OutcomeManager,
  readWithRepair,
} from './storage/outcome-manager';

const LONG_POLL_MS = 1_000;

interface ProjectionFeedOptions {
  readonly log: LogStore;
  /** Reads outcome rows. See `RecordReaderOptions.readOutcomes`. */
  readonly readOutcomes: OutcomeManager['read'];
  /** Replaces corrupt outcomes with a peer's copy. Resolves to false if no peer provided a copy. */
  readonly repairOutcomes: (damage: OutcomeDamageError) => Promise<boolean>;
  /** Returns the error for a missing outcome. */
  readonly damageAt: (offset: number) => OutcomeDamageError;
  readonly appliedIndex: () => number;
  readonly nextOffset: () => number;
  readonly signal: ChangeSignal;
  /** Fetches batches from a peer when this node no longer has them. */
  readonly fromPeers: (fromIndex: number, maxBytes: number) => Promise<readonly FetchedBatch[]>;
}

/** Provides the projection with applied batches and their outcomes. */
export class ProjectionFeed implements FetchSource {
  constructor(private readonly options: ProjectionFeedOptions) {}

  async fetch(fromIndex: number, maxBytes: number): Promise<FetchResult> {
    const { appliedIndex, signal } = this.options;
    const deadline = performance.now() + LONG_POLL_MS;
    while (appliedIndex() < fromIndex && performance.now() < deadline) await signal.next(deadline - performance.now());
    const batches = appliedIndex() < fromIndex ? [] : await this.load(fromIndex, maxBytes);
    return { batches, commitIndex: appliedIndex(), nextOffset: this.options.nextOffset() };
  }

  /** Reads batches from this node's log. Returns no batches if the log starts after `fromIndex`. */
  async localBatches(fromIndex: number, maxBytes: number): Promise<readonly FetchedBatch[]> {
    try {
      return await this.read(fromIndex, maxBytes);
    } catch (error) {
      // The batches were dropped during the read.
      if (error instanceof LogRangeError) return [];
      throw error;
    }
  }

  private async read(fromIndex: number, maxBytes: number): Promise<readonly FetchedBatch[]> {
    const { log, appliedIndex, readOutcomes } = this.options;
    if (fromIndex < log.firstIndex || fromIndex > appliedIndex()) return [];
    const fetchedBatches: FetchedBatch[] = [];
    const batches = (await log.read(fromIndex, maxBytes)).slice(0, appliedIndex() + 1 - fromIndex);
    for await (const { batch, header, outcomes } of withOutcomes(batches, readOutcomes)) {
      const firstMissingOrdinal = header.count === 0 ? -1 : firstMissingOutcome(batch, outcomes);
      if (firstMissingOrdinal >= 0) throw this.options.damageAt(header.baseOffset + firstMissingOrdinal);
      fetchedBatches.push({ batch, outcomes });
    }
    return fetchedBatches;
  }

  private async load(fromIndex: number, maxBytes: number): Promise<readonly FetchedBatch[]> {
    const localBatches = await readWithRepair(
      () => this.localBatches(fromIndex, maxBytes),
      this.options.repairOutcomes,
    );
    return localBatches?.length ? localBatches : this.options.fromPeers(fromIndex, maxBytes);
  }
}
