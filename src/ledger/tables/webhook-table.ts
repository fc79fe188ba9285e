/** Where records are posted to. Only group 0 has any. */
export interface Webhook {
  readonly name: string;
  readonly url: string;
  /** Signs what is sent. Every node has to know it. */
  readonly secret: Buffer;
  /** Secrets from before a rotation, newest first. Some may have expired. */
  readonly oldSecrets: readonly OldSecret[];
  /** An encoded log.v1.RecordFilter; empty for all records. */
  readonly filter: Buffer;
  /** Microseconds since the Unix epoch. */
  readonly createdAt: number;
  /** Empty if nobody was authenticated. */
  readonly createdBy: string;
  readonly state: WebhookState;
  /** Why it is not active; empty if nobody said. */
  readonly reason: string;
  /** Since when it has this state, in microseconds since the Unix epoch. */
  readonly since: number;
}

/** A secret that still signs requests, so that the receiver has time to switch to the new one. */
export interface OldSecret {
  readonly secret: Buffer;
  /** Log time, in microseconds since the Unix epoch. */
  readonly expiresAt: number;
}

export const WebhookState = { ACTIVE: 0, FAILING: 1, PAUSED: 2 } as const;
export type WebhookState = (typeof WebhookState)[keyof typeof WebhookState];

export class WebhookTable {
  private readonly byName = new Map<string, Webhook>();

  get count(): number {
    return this.byName.size;
  }

  /** In the order of creation. */
  all(): readonly Webhook[] {
    return [...this.byName.values()];
  }

  find(name: string): Webhook | undefined {
    return this.byName.get(name);
  }

  /** Adds it, or replaces the one of this name in its place. */
  set(webhook: Webhook): void {
    this.byName.set(webhook.name, webhook);
  }

  remove(name: string): void {
    this.byName.delete(name);
  }
}
