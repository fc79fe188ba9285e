import { setTimeout as sleep } from 'node:timers/promises';

/** One direction of one link. */
export class Link {
  /** Latency added to all traffic. */
  delayMs = 0;
  /** The bandwidth limit; Infinity means unlimited. */
  bytesPerSecond = Infinity;
  private opened: (() => void)[] | undefined;

  /** Blocks all traffic until the link is reopened. As with an unplugged cable, neither end is notified. */
  cut(): void {
    this.opened ??= [];
  }

  get isCut(): boolean {
    return this.opened !== undefined;
  }

  /** Removes all faults from the link. */
  repair(): void {
    this.delayMs = 0;
    this.bytesPerSecond = Infinity;
    const waiting = this.opened ?? [];
    this.opened = undefined;
    for (const resolve of waiting) resolve();
  }

  /** Resolves after the time that this many bytes take to reach the other end. */
  async carry(bytes: number): Promise<void> {
    await this.send(bytes);
    await this.travel();
  }

  /** Resolves when the bandwidth allows the next bytes to be sent. */
  async send(bytes: number): Promise<void> {
    await this.untilOpen();
    if (this.bytesPerSecond < Infinity) await sleep((bytes * 1000) / this.bytesPerSecond);
  }

  /** Resolves when bytes that were just sent arrive. */
  async travel(): Promise<void> {
    if (this.delayMs > 0) await sleep(this.delayMs);
    await this.untilOpen();
  }

  /** Resolves when the link is not cut. */
  untilOpen(): Promise<void> {
    const { opened } = this;
    return opened === undefined ? Promise.resolve() : new Promise((resolve) => opened.push(resolve));
  }
}

/** A connection, which uses one link in each direction. */
export interface Connection {
  readonly from: string;
  readonly to: string;
  destroy(): void;
}

/** All links between named endpoints, with a separate link for each direction. */
export class Links {
  readonly connections = new Set<Connection>();
  private readonly links = new Map<string, Link>();

  between(from: string, to: string): Link {
    const key = `${from}>${to}`;
    let link = this.links.get(key);
    if (link === undefined) {
      link = new Link();
      this.links.set(key, link);
    }
    return link;
  }

  /** Resets every connection between two endpoints, so that both of them notice. */
  reset(one: string, other: string): void {
    for (const connection of this.connections) {
      const { from, to } = connection;
      if ((from === one && to === other) || (from === other && to === one)) connection.destroy();
    }
  }

  repair(): void {
    for (const link of this.links.values()) link.repair();
  }
}
