import { setTimeout as pause } from 'node:timers/promises';

const PAUSE_MS = 100;

/** Slows a test's callers while a node starts. At full speed, they would take most of the processor time from it. */
export class LoadThrottle {
  private isSlow = false;

  /** Each caller awaits this between its calls. */
  async pace(): Promise<void> {
    if (this.isSlow) await pause(PAUSE_MS);
  }

  async during(work: Promise<unknown>): Promise<void> {
    this.isSlow = true;
    await work.finally(() => (this.isSlow = false));
  }
}
