/** An HTTP endpoint that receives ledger records. Webhooks are stored only in group 0. */
export interface Webhook {
  readonly name: string;
  readonly url: string;
  /** The secret used to sign requests. It is replicated because every node must be able to sign. */
  readonly secret: Buffer;
  /** Secrets from before a rotation, newest first. Some may have expired. */
  readonly oldSecrets: readonly OldSecret[];
  /** An encoded log.v1.RecordFilter; empty for all records. */
  readonly filter: Buffer;
  /** Microseconds since the Unix epoch. */
  readonly createdAt: number;
  /** The caller that created the webhook, or empty if the caller was not authenticated. */
  readonly createdBy: string;
  readonly state: WebhookState;
  /** Why the webhook is failing or paused. Empty if no reason was given. */
  readonly reason: string;
  /** When the webhook entered its current state, in microseconds since the Unix epoch. */
  readonly since: number;
}

/** A previous secret that is still used to sign requests, so that the receiver has time to switch to the new secret. */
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

  /** Returns the webhooks in the order of creation. */
  all(): readonly Webhook[] {
    return [...this.byName.values()];
  }

  find(name: string): Webhook | undefined {
    return this.byName.get(name);
  }

  /** Adds the webhook, or replaces the one with the same name without changing the order. */
  set(webhook: Webhook): void {
    this.byName.set(webhook.name, webhook);
  }

  remove(name: string): void {
    this.byName.delete(name);
  }
}

export const CONSUMER_PREFIX = 'webhook.';

/** Returns the name of the webhook whose position a consumer stores, or undefined for any other consumer. */
export function webhookOfConsumer(consumer: string): string | undefined {
  return consumer.startsWith(CONSUMER_PREFIX) ? consumer.slice(CONSUMER_PREFIX.length) : undefined;
}
