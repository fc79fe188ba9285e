/** Finds the JetStream stream of a subject, and the way in which the relay may send ahead to it. */
import { type StreamAPI, type StreamConfig } from '@nats-io/jetstream';
import { type ServerInfo } from '@nats-io/transport-node';
import { errorText } from '../../../platform/error-text';
import { deniedOperation } from './nats-connection';

export const INBOX_PERMISSION_ADVICE =
  'NATS does not let this user receive acknowledgements. Allow it to subscribe to "_INBOX.>".';

/** Before this version, a stream that copies a chained message checks its condition again, and may stop there. */
const COPIES_DROP_CONDITIONS_VERSION = '2.10.14';

/** How JetStream is kept from storing a message after it has refused or missed an earlier one with the same key. */
export type SendAhead =
  /** It stores all messages of a batch or none. */
  | { readonly kind: 'atomic'; readonly isReplicated: boolean }
  /** It stores a message only directly after the one that `Nats-Expected-Last-Msg-Id` names. */
  | { readonly kind: 'chained' }
  /** Nothing does, so each message waits for the previous one. The advice says how to change that. */
  | { readonly kind: 'none'; readonly advice: string };

export function noStreamMessage(subject: string, detail: string): string {
  return `No NATS JetStream stream is bound to the subject "${subject}" (${detail}). Create one first.`;
}

export class NatsStream {
  /** NATS logs each denied request, so the relay does not repeat one. */
  private isLookupDenied = false;
  private isListDenied = false;

  constructor(
    private readonly streams: StreamAPI,
    private readonly subject: string,
  ) {}

  /** Rejects if no stream is bound to the subject. A user who may not call the JetStream API passes the check. */
  async check(): Promise<void> {
    try {
      await this.streams.find(this.subject);
    } catch (error) {
      const deniedAction = deniedOperation(error);
      if (deniedAction === 'subscription') throw new Error(INBOX_PERMISSION_ADVICE, { cause: error });
      if (deniedAction !== 'publish')
        throw new Error(noStreamMessage(this.subject, errorText(error)), { cause: error });
      this.isLookupDenied = true;
    }
  }

  /**
   * Looks the stream's settings up. Publishing can work while the JetStream API does not, so a failure only means that
   * the relay does not send ahead.
   */
  async sendAhead(server: ServerInfo | undefined): Promise<SendAhead> {
    if (this.isLookupDenied) return sendAheadWithoutSettings(server);
    try {
      const { config } = await this.streams.info(await this.streams.find(this.subject));
      const sendAhead = sendAheadOf(config);
      if (sendAhead.kind !== 'chained' || !checksCopiesAgain(server) || !(await this.isCopied(config.name)))
        return sendAhead;
      const advice = `Upgrade NATS to ${COPIES_DROP_CONDITIONS_VERSION} or later, because another stream copies "${config.name}".`;
      return { kind: 'none', advice };
    } catch (error) {
      this.isLookupDenied = deniedOperation(error) !== undefined;
      if (this.isLookupDenied) return sendAheadWithoutSettings(server);
      return { kind: 'none', advice: `The settings of the stream can't be read at the moment (${errorText(error)}).` };
    }
  }

  /** Returns whether the user can see a stream that mirrors or sources this one. */
  private async isCopied(name: string): Promise<boolean> {
    if (this.isListDenied) return false;
    try {
      for await (const { config } of this.streams.list()) {
        if ([config.mirror, ...(config.sources ?? [])].some((origin) => origin?.name === name)) return true;
      }
    } catch (error) {
      if (deniedOperation(error) === undefined) throw error;
      this.isListDenied = true;
    }
    return false;
  }
}

/**
 * A chain is unsafe with replicas. Each of them checks `Nats-Expected-Last-Msg-Id` itself, and one that has caught up
 * from a snapshot does not know the last id. The leader also keeps the id of a message that failed the check, and
 * refuses its retry for the whole duplicate window. A republished message would carry the header to another stream.
 */
function sendAheadOf({ name, allow_atomic: isAtomic, num_replicas: replicas, republish }: StreamConfig): SendAhead {
  if (isAtomic) return { kind: 'atomic', isReplicated: replicas > 1 };
  if (replicas <= 1 && !republish) return { kind: 'chained' };
  return { kind: 'none', advice: `Set allow_atomic on the stream "${name}", which needs NATS 2.12.1 or later.` };
}

function checksCopiesAgain(server: ServerInfo | undefined): boolean {
  return (server?.version ?? '').localeCompare(COPIES_DROP_CONDITIONS_VERSION, 'en', { numeric: true }) < 0;
}

/** A server that is in no cluster has no replicas. A leaf node, which has a domain or no JetStream, may lead to some. */
function sendAheadWithoutSettings(server: ServerInfo | undefined): SendAhead {
  if (server?.jetstream && !server.cluster && !('domain' in server)) return { kind: 'chained' };
  return { kind: 'none', advice: 'Allow this user to publish to "$JS.API.STREAM.NAMES" and "$JS.API.STREAM.INFO.*".' };
}
