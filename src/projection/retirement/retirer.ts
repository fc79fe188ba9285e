/** Retires the closed periods that the node names, in steps between the projector's transactions. */
import { errorCode, messageOf } from '../../platform/error-text';
import { type Labels } from '../../ledger/labels/labels';
import { type Database } from '../database';
import { ReferencedRowsError } from '../schema/users-references';
import { readCheckpoint } from '../checkpoint';
import { type Horizon, readHorizon } from './horizon';
import { retireNextPart } from './kept-parts';
import { markSwept, moveHorizon } from './move-horizon';
import { mergeGroupTotals, sweep, SWEEPS_BEFORE_PARTS, sweepsAfterParts } from './sweeps';

/** A closed period. Both times are in microseconds since the Unix epoch. */
export interface RetiredClose {
  readonly before: number;
  readonly closedAt: number;
  /** The starts of the years before and after the close, if its ledger has another zone than UTC. */
  readonly yearStarts?: readonly number[];
}

/** A transfer that has taken over the labels of the one that it refers to. */
export interface LabelHeir {
  readonly offset: number;
  readonly id: string;
}

export interface RetirementStatus extends Pick<Horizon, 'before' | 'isSwept'> {
  /** Why the rows could not be removed at the last attempt. */
  readonly problem?: string | undefined;
}

/** What a session needs from the node in order to retire history, and to go on without it. */
export interface RetirementSource {
  /** Returns the periods that may leave the database, in ascending order. */
  closes(): readonly RetiredClose[];
  /** Resolves to the labels with which the ledger has created these transfers. */
  labelsOf(heirs: readonly LabelHeir[]): Promise<readonly Labels[]>;
  /** Called inside the transaction that moves the horizon. */
  onMoving?(): void;
}

const RETRY_INTERVAL_MS = 60_000;
/** The classes of SQLSTATEs for users' objects and locks: integrity, dependent objects, deadlocks and objects in use. */
const OBSTACLE_PATTERN = /^(?:23|2B|40|55)...$/;

/** Returns undefined if nothing is retired. */
export function retirementOf({ before, isSwept }: Horizon, problem?: string): RetirementStatus | undefined {
  return before === 0 ? undefined : { before, isSwept, problem };
}

export class Retirer {
  private steps: AsyncGenerator<void> | undefined;
  private retryAt = -Infinity;
  private problem: string | undefined;

  constructor(
    private readonly database: Database,
    private readonly partition: number,
    public horizon: Horizon,
    readonly source: RetirementSource | undefined,
  ) {}

  get status(): RetirementStatus | undefined {
    return retirementOf(this.horizon, this.problem);
  }

  /**
   * Does one step, and resolves to false if there was nothing to do. A user's lock or object only postpones the step, because
   * it must not stop new rows. Call this between transactions.
   */
  async step(): Promise<boolean> {
    if (performance.now() < this.retryAt) return false;
    if (!this.steps && (await this.advanceHorizon())) return true;
    if (this.horizon.isSwept) return false;
    try {
      if ((await (this.steps ??= this.removeRows()).next()).done) [this.steps, this.problem] = [undefined, undefined];
      return true;
    } catch (error) {
      const isReferenced = error instanceof ReferencedRowsError;
      if (!isReferenced && !OBSTACLE_PATTERN.test(errorCode(error) ?? '')) throw error;
      const { detail = '' } = error as { detail?: string };
      this.problem = isReferenced
        ? `your own rows refer to them: ${error.details}`
        : `${messageOf(error)} ${detail}`.trim();
      [this.steps, this.retryAt] = [undefined, performance.now() + RETRY_INTERVAL_MS];
      return false;
    }
  }

  private async advanceHorizon(): Promise<boolean> {
    const { database, partition, source } = this;
    const wanted = source?.closes() ?? [];
    if ((wanted.at(-1)?.before ?? 0) <= this.horizon.before) return false;
    // Until the rows have reached a close, the offset of its end is not known.
    const { batchTime = 0 } = (await readCheckpoint(database, partition)) ?? {};
    const last = wanted.findLast(({ closedAt }) => closedAt <= batchTime)?.before ?? 0;
    // A balance sheet at a close, or after the last one, reads the start of its year, even if no period ended there.
    const yearStart = (time: number): number =>
      Date.UTC(new Date(Math.floor(time / 1_000)).getUTCFullYear(), 0) * 1_000;
    const times = new Set([
      yearStart(last),
      ...wanted.flatMap(({ before, yearStarts = [] }) => [yearStart(before - 1), before, ...yearStarts]),
    ]);
    const closes = [...times].filter((time) => time > this.horizon.before && time <= last).sort((a, b) => a - b);
    if (closes.length === 0) return false;
    await database.transaction(async (transaction) => {
      source?.onMoving?.();
      await moveHorizon(transaction, partition, closes);
    });
    this.horizon = await readHorizon(database);
    return true;
  }

  /** Every step can be repeated, so the next session simply begins again. */
  private async *removeRows(): AsyncGenerator<void> {
    const { database, horizon, partition } = this;
    yield* sweep(database, SWEEPS_BEFORE_PARTS);
    while (await retireNextPart(database, partition, horizon)) yield;
    yield* sweep(database, sweepsAfterParts(partition));
    await mergeGroupTotals(database);
    await markSwept(database, horizon.before);
    this.horizon = { ...horizon, isSwept: true };
  }
}
