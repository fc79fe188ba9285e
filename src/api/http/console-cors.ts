/**
 * Lets the console served by one member read from the other members, so that it keeps working when its own node is down
 * (CORS, Fetch Standard 3.2). Other origins are not allowed, and no origin may write. The browser's cookies and client
 * certificates are never requested: the caller presents an access token.
 */
import { type IncomingMessage } from 'node:http';
import { type Reply, text } from './reply';
import { type Cluster } from '../../service/backend';
import { isLoopback } from '../../platform/loopback';

const READ_METHODS = new Set(['GET', 'HEAD', 'OPTIONS']);
/** How long a browser may cache a preflight response, in seconds. */
const PREFLIGHT_MAX_AGE = '600';

export class ConsoleCors {
  constructor(private readonly cluster: Pick<Cluster, 'members'>) {}

  /** Returns the console URLs of the Raft members. Nodes that are known only through gossip do not count. */
  urls(): string[] {
    const members = this.cluster.members().filter(({ suffrage }) => suffrage !== 'none');
    return members.flatMap(({ pageUrl }) => pageUrl ?? []);
  }

  /** Whether the request is a read that comes from a member's console. */
  mayRead({ method = '', headers: { origin } }: IncomingMessage): boolean {
    return (
      origin !== undefined && READ_METHODS.has(method) && this.urls().some((url) => isEquivalentOrigin(origin, url))
    );
  }

  /** Returns the CORS headers that let the console read the response. */
  headersFor(request: IncomingMessage): Readonly<Record<string, string>> {
    const { origin = '' } = request.headers;
    if (!this.mayRead(request)) return {};
    return {
      'Access-Control-Allow-Origin': origin,
      'Access-Control-Expose-Headers': 'Ledger-Next-Page-Token',
      Vary: 'Origin',
    };
  }

  /** Returns the reply to a CORS preflight request from a member's console, or undefined for other requests. */
  preflightReply(request: IncomingMessage): Reply | undefined {
    if (request.method !== 'OPTIONS' || request.headers['access-control-request-method'] === undefined)
      return undefined;
    if (!this.mayRead(request)) return undefined;
    return text('', 'text/plain; charset=utf-8', {
      'Access-Control-Allow-Methods': 'GET',
      'Access-Control-Allow-Headers': 'Authorization',
      'Access-Control-Max-Age': PREFLIGHT_MAX_AGE,
    });
  }
}

/** Compares two origins, treating all names of the loopback interface as the same host. */
function isEquivalentOrigin(origin: string, url: string): boolean {
  if (origin === url) return true;
  if (!URL.canParse(origin)) return false;
  const [one, other] = [new URL(origin), new URL(url)];
  return (
    one.protocol === other.protocol && one.port === other.port && isLoopback(one.hostname) && isLoopback(other.hostname)
  );
}
