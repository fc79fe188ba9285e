import type { EventLog } from '../platform/environment';

interface Part {
  readonly name: string;
  readonly stop: () => Promise<void> | void;
}

/** Stops parts in reverse order of their start. Each part is stopped exactly once, even if other parts fail to stop. */
export class Lifecycle {
  private readonly parts: Part[] = [];
  private stopping: Promise<void> | undefined;
  private stopped = false;

  constructor(private readonly events: EventLog) {}

  /**
   * Registers a part that has just started. If everything was stopped meanwhile, this stops the part and throws, so
   * that no other part is started.
   */
  started(name: string, stop: () => Promise<void> | void): void {
    const part = { name, stop };
    if (!this.stopped) {
      this.parts.push(part);
      return;
    }
    void this.stopPart(part);
    throw new Error(`"${name}" was started while the node was stopping; it is stopped again.`);
  }

  /** Stops everything. Further calls return the same promise. Never rejects. */
  stop(): Promise<void> {
    this.stopping ??= this.stopAll();
    return this.stopping;
  }

  private async stopAll(): Promise<void> {
    for (let part = this.parts.pop(); part; part = this.parts.pop()) await this.stopPart(part);
    this.stopped = true;
  }

  private async stopPart(part: Part): Promise<void> {
    try {
      await part.stop();
      this.events.debug({ part: part.name }, 'stopped');
    } catch (error) {
      // Continue, because the other parts must still release their files and sockets.
      this.events.error({ part: part.name, err: error }, 'did not stop cleanly');
    }
  }
}
