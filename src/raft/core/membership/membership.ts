import { isVoter } from './configuration';
import { invariant } from '../errors';
import type { Configuration, NodeId } from '../types';

interface ConfigurationEntry {
  readonly index: number;
  readonly configuration: Configuration;
}

/**
 * Tracks the current configuration, which is the latest configuration in the log, whether committed or not (4.1). Also
 * keeps the last applied configuration and every later configuration. Snapshots need these older configurations, and
 * truncating the log can make one of them current again.
 */
export class Membership {
  /**
   * Configurations in ascending index order. The list is never empty, and the index of its first item is at or below
   * the applied index.
   */
  private history: ConfigurationEntry[];

  constructor(base: ConfigurationEntry, above: readonly ConfigurationEntry[]) {
    this.history = [base];
    for (const { index, configuration } of above) this.append(index, configuration);
  }

  get current(): Configuration {
    return this.latest.configuration;
  }

  /** The index of the entry with the current configuration. */
  get index(): number {
    return this.latest.index;
  }

  append(index: number, configuration: Configuration): void {
    invariant(
      index > this.index,
      () => `A configuration at entry ${index} cannot follow the one at entry ${this.index}.`,
    );
    this.history.push({ index, configuration });
  }

  /** Removes the configurations at or after `index`. Returns true if the current configuration changed as a result. */
  truncateFrom(index: number): boolean {
    const keptEntries = this.history.filter((entry) => entry.index < index);
    invariant(
      keptEntries.length > 0,
      () => `Cannot truncate from entry ${index}: the configuration in entry ${this.history[0]?.index} is committed.`,
    );
    const hasChanged = keptEntries.length < this.history.length;
    this.history = keptEntries;
    return hasChanged;
  }

  /** Drops each configuration that was replaced by a newer configuration at or before the index `applied`. */
  compactTo(applied: number): void {
    while ((this.history[1]?.index ?? Number.POSITIVE_INFINITY) <= applied) this.history.shift();
  }

  reset(base: ConfigurationEntry): void {
    this.history = [base];
  }

  /**
   * Returns the configuration that is in effect after the entry at `index`. `index` must not be below the index that
   * was last passed to `compactTo`.
   */
  at(index: number): Configuration {
    const foundEntry = this.history.findLast((entry) => entry.index <= index);
    invariant(
      foundEntry !== undefined,
      () => `The configuration at entry ${index} is not kept; the oldest one is from entry ${this.history[0]?.index}.`,
    );
    return foundEntry.configuration;
  }

  /**
   * Whether the node is a voter in the last committed configuration or in any later one. Checking only the latest
   * configuration is not enough: if a leader fails while removing itself, it may be the only node that can be elected
   * and commit the removal (4.2.2).
   */
  isVoterSince(commit: number, id: NodeId): boolean {
    const lastCommittedPosition = this.history.findLastIndex((entry) => entry.index <= commit);
    return this.history.slice(Math.max(0, lastCommittedPosition)).some((entry) => isVoter(entry.configuration, id));
  }

  private get latest(): ConfigurationEntry {
    const latest = this.history.at(-1);
    invariant(latest !== undefined, () => 'There is no configuration, not even the empty one.');
    return latest;
  }
}
