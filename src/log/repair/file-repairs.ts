import { ChangeSignal, type ScheduleOnce } from '../../platform/change-signal';
import type { EventLog } from '../../platform/environment';
import { messageOf } from '../../platform/error-text';
import { exponentialDelay } from '../../platform/exponential-delay';

export interface DamagedFile {
  readonly file: string;
  /** What is wrong, or why the last attempt to repair the file failed. */
  readonly problem: string;
}

interface Repair {
  problem: string;
  readonly retry: ChangeSignal;
  /** These are called after the next attempt. */
  readonly waiters: ((isRepaired: boolean) => void)[];
}

const RETRY_MS = { min: 100, whileAwaited: 2_000, max: 30_000 };

/**
 * The damaged files of one group. Each is repaired in the background, and stays listed until that has succeeded. Only
 * one attempt runs at a time, so an attempt must never wait for another repair.
 */
export class FileRepairs {
  /** How often a damaged file was found since the group was opened. */
  found = 0;
  isStopped = false;
  private readonly repairs = new Map<string, Repair>();
  private lastAttempt: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly events: EventLog,
    private readonly after?: ScheduleOnce,
  ) {}

  list(): DamagedFile[] {
    return [...this.repairs].map(([file, { problem }]) => ({ file, problem }));
  }

  has(file: string): boolean {
    return this.repairs.has(file);
  }

  /**
   * Starts to repair a file, unless that is already in progress.
   * @param attempt resolves once the file is intact or no longer needed, and is repeated if it rejects
   */
  start(file: string, problem: string, attempt: () => Promise<void>): void {
    if (this.isStopped || this.repairs.has(file)) return;
    const repair: Repair = { problem, retry: new ChangeSignal(this.after), waiters: [] };
    this.repairs.set(file, repair);
    this.found += 1;
    this.events.error({ file, problem }, 'a file is damaged; this node keeps running and repairs it');
    void this.run(file, repair, attempt);
  }

  /** Waits for the repair of a file. Resolves to false after `maxAttempts` further failures, or if the group stops. */
  async wait(file: string, maxAttempts = Infinity): Promise<boolean> {
    const repair = this.repairs.get(file);
    if (!repair) return !this.isStopped;
    if (repair.waiters.length === 0) repair.retry.notify();
    for (let attempts = 0; attempts < maxAttempts && !this.isStopped; attempts++) {
      if (await new Promise<boolean>((resolve) => repair.waiters.push(resolve))) return true;
    }
    return false;
  }

  /** Ends all waits, and resolves when the current attempt has finished. */
  async stop(): Promise<void> {
    this.isStopped = true;
    for (const { retry, waiters } of this.repairs.values()) {
      retry.notify();
      for (const resolve of waiters.splice(0)) resolve(false);
    }
    await this.lastAttempt;
  }

  private async run(file: string, repair: Repair, attempt: () => Promise<void>): Promise<void> {
    for (let failures = 0; !this.isStopped; failures++) {
      const result = this.lastAttempt.then(() => !this.isStopped && this.tryOnce(file, repair, attempt));
      this.lastAttempt = result;
      const isRepaired = await result;
      const waiters = repair.waiters.splice(0);
      for (const resolve of waiters) resolve(isRepaired);
      if (isRepaired || this.isStopped) return;
      const delayMs = exponentialDelay(RETRY_MS.min, RETRY_MS.max, failures);
      await repair.retry.next(waiters.length > 0 ? Math.min(delayMs, RETRY_MS.whileAwaited) : delayMs);
    }
  }

  private async tryOnce(file: string, repair: Repair, attempt: () => Promise<void>): Promise<boolean> {
    try {
      await attempt();
    } catch (error) {
      const problem = messageOf(error);
      if (problem !== repair.problem && !this.isStopped)
        this.events.error(
          { file, err: error },
          'a damaged file cannot be repaired yet; nothing is deleted, and the repair is retried',
        );
      repair.problem = problem;
      return false;
    }
    this.repairs.delete(file);
    this.events.warn({ file }, 'a damaged file is intact again, or is no longer needed');
    return true;
  }
}
