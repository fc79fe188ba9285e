import { type ClientRequestArgs, request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { isIP } from 'node:net';
import { type AddressFilter } from '../platform/name-lookup';
import type { OutboundAgent, OutboundOptions, Protocol } from '../platform/outbound-agent';
import { type AllowedTargets } from '../security/allowed-targets';

/** A response body is read up to this size, so that its connection can be reused. */
const MAX_RESPONSE_BYTES = 64 << 10;
const IDLE_TIMEOUT_MS = 30_000;

export interface WebhookRequest {
  readonly url: URL;
  readonly body: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  /** Aborts the request. */
  readonly signal: AbortSignal;
}

export interface WebhookResponse {
  readonly status: number;
  /** The `Retry-After` header. */
  readonly retryAfter: string | undefined;
}

/**
 * Sends requests to allowed addresses only. Redirects are not followed, and connections stay open for the next request.
 */
export class WebhookPoster {
  private readonly agents = new Map<Protocol, OutboundAgent>();
  private readonly agentOptions: OutboundOptions;

  constructor(private readonly targets: AllowedTargets) {
    // Check the address inside the DNS lookup, so that the connection goes to exactly the checked address even if the
    // DNS record changes.
    const keepAllowed: AddressFilter = (host, addresses) => {
      const allowedAddresses = addresses.filter(({ address }) => targets.allows(host.toLowerCase(), address));
      if (allowedAddresses.length === 0) throw notAllowedError(host);
      return allowedAddresses;
    };
    this.agentOptions = {
      keepAlive: true,
      timeout: IDLE_TIMEOUT_MS,
      filterFor: (host) => (targets.allowsEveryAddressOf(host.toLowerCase()) ? undefined : keepAllowed),
    };
  }

  /** Sends a POST request. Rejects if there is no response within the timeout. */
  async post({ url, body, headers, timeoutMs, signal }: WebhookRequest): Promise<WebhookResponse> {
    const host = hostOf(url);
    // An IP address bypasses the lookup function, so it has to be checked here.
    if (isIP(host) !== 0 && !this.targets.allows(host, host)) throw notAllowedError(host);
    const send = url.protocol === 'https:' ? httpsRequest : httpRequest;
    const options: ClientRequestArgs = {
      method: 'POST',
      agent: await this.agentFor(url.protocol === 'https:' ? 'https:' : 'http:'),
      headers: { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body), ...headers },
    };
    return new Promise((resolve, reject) => {
      let answer: WebhookResponse | undefined;
      const request = send(url, options, (response) => {
        const received = { status: response.statusCode ?? 0, retryAfter: response.headers['retry-after'] };
        answer = received;
        let bytes = 0;
        response.on('data', (part: Buffer) => {
          bytes += part.length;
          if (bytes > MAX_RESPONSE_BYTES) response.destroy();
        });
        // Only the status matters, even if the body is cut off.
        response.on('error', () => undefined);
        response.on('close', () => end(() => resolve(received)));
      });
      const settleWith = (error: Error): void => end(() => (answer ? resolve(answer) : reject(error)));
      // A request that still waits for its connection would report its end only after that.
      const fail = (error: Error): void => {
        request.destroy(error);
        settleWith(error);
      };
      const timer = setTimeout(() => fail(new Error(`no answer within ${timeoutMs / 1000} seconds`)), timeoutMs);
      const abort = (): void => fail(new Error('the node stopped sending'));
      const end = (settle: () => void): void => {
        clearTimeout(timer);
        signal.removeEventListener('abort', abort);
        settle();
      };
      signal.addEventListener('abort', abort, { once: true });
      // A server may answer 413 and close the connection while the body is still being written.
      request.on('error', settleWith);
      if (signal.aborted) abort();
      request.end(body);
    });
  }

  close(): void {
    for (const agent of this.agents.values()) agent.destroy();
  }

  /** The agent is loaded with the first request, because it needs ES modules, which a user's jest cannot load. */
  private async agentFor(protocol: Protocol): Promise<OutboundAgent> {
    const { OutboundAgent } = await import('../platform/outbound-agent.js');
    const agent = this.agents.get(protocol) ?? new OutboundAgent(protocol, this.agentOptions);
    this.agents.set(protocol, agent);
    return agent;
  }
}

/** Returns the host name, without the brackets of an IPv6 address. */
export function hostOf({ hostname }: URL): string {
  return hostname.replace(/^\[|\]$/g, '');
}

function notAllowedError(host: string): Error {
  return new Error(`--webhook-allow of this node does not allow requests to the address of ${host}`);
}
