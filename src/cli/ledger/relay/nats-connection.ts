import {
  connect,
  credsAuthenticator,
  errors,
  type NatsConnection,
  type NodeConnectionOptions,
} from '@nats-io/transport-node';
import { errorText } from '../../../platform/error-text';
import { type BrokerSettings } from './broker';

const CONNECT_TIMEOUT_MS = 5_000;
const RECONNECT_DELAY_MS = 500;

/**
 * Connects to NATS. Rejects if no server can be reached or the credentials are rejected. Once connected, the client
 * reconnects automatically.
 */
export async function connectToNats(settings: BrokerSettings): Promise<NatsConnection> {
  try {
    return await logIn(settings);
  } catch (error) {
    throw new Error(`NATS can't be reached or refuses the user: ${errorText(error)}`, { cause: error });
  }
}

async function logIn(settings: BrokerSettings): Promise<NatsConnection> {
  const { user, password } = settings;
  const options = optionsOf(settings);
  if (user === undefined) return connect(options);
  if (password !== undefined) return connect({ ...options, user, pass: password });
  // NATS treats the word in `nats://word@host` as a token, so try that first. The word may also be the name of a user
  // who has no password.
  try {
    return await connect({ ...options, token: user });
  } catch (error) {
    if (!(error instanceof errors.AuthorizationError)) throw error;
    return connect({ ...options, user, pass: '' });
  }
}

function optionsOf({ servers, ca, cert, key, credentials }: BrokerSettings): NodeConnectionOptions {
  return {
    name: 'ledger-relay',
    servers: [...servers],
    timeout: CONNECT_TIMEOUT_MS,
    // Otherwise the client records two stack traces for every message.
    noAsyncTraces: true,
    maxReconnectAttempts: -1,
    reconnectTimeWait: RECONNECT_DELAY_MS,
    ...(credentials !== undefined && { authenticator: credsAuthenticator(Buffer.from(credentials)) }),
    ...(ca !== undefined && { tls: { ...(ca !== 'system' && { ca }), ...(cert && { cert }), ...(key && { key }) } }),
  };
}

/** Returns the operation that the user is not permitted to perform, if that is why a request failed. */
export function deniedOperation(error: unknown): 'publish' | 'subscription' | undefined {
  return causeOf(error, errors.PermissionViolationError)?.operation;
}

/** Finds an error of the given type in the chain of causes. The NATS client wraps request errors, sometimes twice. */
export function causeOf<T>(error: unknown, type: abstract new (...args: never[]) => T): T | undefined {
  if (error instanceof type) return error;
  return error instanceof Error ? causeOf(error.cause, type) : undefined;
}
