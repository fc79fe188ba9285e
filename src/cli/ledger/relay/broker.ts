import { type RelayedMessage } from './relayed-message';

/** Where records go. */
export interface Broker {
  /**
   * Resolves when the broker has stored all of them. Messages with the same key keep their order, and so do those without a key
   * of the same partition. Rejects with RefusedMessage if it would refuse them again; after any other error, some may be stored,
   * and the caller sends the same objects again.
   */
  send(messages: readonly RelayedMessage[]): Promise<void>;
  close(): Promise<void>;
}

/** Sending again would not help. */
export class RefusedMessage extends Error {
  override readonly name = 'RefusedMessage';
}

export interface BrokerAddress {
  readonly kind: 'kafka' | 'nats';
  /** `host:port` of some servers. */
  readonly servers: readonly string[];
  readonly user?: string;
  readonly password?: string;
}

export interface BrokerSettings extends BrokerAddress {
  /** PEM of the authority, or `system` for those that Node.js trusts. Turns TLS on. */
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** How Kafka checks the password. */
  readonly sasl: 'plain' | 'scram-sha-256' | 'scram-sha-512';
  /** Content of a credentials file of NATS. */
  readonly credentials?: string;
}

const DEFAULT_PORTS = { kafka: 9092, nats: 4222 } as const;
const SERVER = /^(?:[A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\])(?::\d{1,5})?$/;

/** Reads `kafka://user:password@host:port,host:port`, which is no URL because of its list. Undefined if it is something else. */
export function parseBrokerAddress(text: string): BrokerAddress | undefined {
  const match = /^(kafka|nats):\/\/(?:([^:@/]*)(?::([^@/]*))?@)?([^@/?#]+)\/?$/.exec(text);
  if (!match) return undefined;
  const kind = match[1] as BrokerAddress['kind'];
  const [user, password] = [decoded(match[2]), decoded(match[3])];
  const servers = match[4]!.split(',');
  if (!servers.every((server) => SERVER.test(server))) return undefined;
  return {
    kind,
    servers: servers.map((server) => (/:\d+$/.test(server) ? server : `${server}:${DEFAULT_PORTS[kind]}`)),
    ...(user !== undefined && { user }),
    ...(password !== undefined && { password }),
  };
}

function decoded(text: string | undefined): string | undefined {
  // What is no valid escape is meant as it stands.
  return text !== undefined && /^(?:[^%]|%[0-9A-Fa-f]{2})*$/.test(text) ? decodeURIComponent(text) : text;
}
