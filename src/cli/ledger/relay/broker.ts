import { definedFields } from '../../../platform/values';
import { type RelayedMessage } from './relayed-message';

/** A message broker that the relay forwards records to. */
export interface Broker {
  /**
   * Resolves when the broker has stored all messages, or when it has answered a request after the deadline. Order is
   * preserved among messages with the same key, and among keyless messages from the same partition. Rejects with
   * RefusedMessage if a retry would fail too. After any other error, some messages may have been stored, and the caller
   * retries the others.
   */
  send(messages: readonly RelayedMessage[], deadline?: AbortSignal): Promise<void>;
  /** Returns whether the broker has acknowledged this object. */
  hasStored(message: RelayedMessage): boolean;
  close(): Promise<void>;
}

/** A permanent rejection by the broker: retrying would not help. */
export class RefusedMessage extends Error {
  override readonly name = 'RefusedMessage';
}

export interface BrokerAddress {
  readonly kind: 'kafka' | 'nats';
  /** `host:port` of one or more servers. */
  readonly servers: readonly string[];
  readonly user?: string;
  readonly password?: string;
}

export interface BrokerSettings extends BrokerAddress {
  /** CA certificate in PEM format, or `system` for the CAs that Node.js trusts. Enables TLS. */
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** SASL mechanism for Kafka. */
  readonly sasl: 'plain' | 'scram-sha-256' | 'scram-sha-512';
  /** Contents of a NATS credentials file. */
  readonly credentials?: string;
}

const DEFAULT_PORTS = { kafka: 9092, nats: 4222 } as const;
const SERVER_PATTERN = /^(?:[A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\])(?::\d{1,5})?$/;

/**
 * Parses `kafka://user:password@host:port,host:port`, which is not a valid URL because of the server list. The
 * password ends at the last `@`, so it needs no escapes for the `/` in a base64 secret or a connection string. Returns
 * undefined if the text has another form.
 */
export function parseBrokerAddress(text: string): BrokerAddress | undefined {
  const match = /^(kafka|nats):\/\/(?:([^:]*)(?::(.*))?@)?([^@/?#]+)\/?$/.exec(text.trim());
  if (!match) return undefined;
  const kind = match[1] as BrokerAddress['kind'];
  const [user, password] = [percentDecode(match[2]), percentDecode(match[3])];
  const servers = match[4]!.split(',');
  if (!servers.every((server) => SERVER_PATTERN.test(server))) return undefined;
  return {
    kind,
    servers: servers.map((server) => (/:\d+$/.test(server) ? server : `${server}:${DEFAULT_PORTS[kind]}`)),
    ...definedFields({ user, password }),
  };
}

function percentDecode(text: string | undefined): string | undefined {
  if (text === undefined) return undefined;
  try {
    return decodeURIComponent(text);
  } catch {
    // Text whose percent escapes are incomplete or are not UTF-8 is taken literally.
    return text;
  }
}
