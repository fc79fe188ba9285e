/**
 * Prevents other websites from calling this server through a visitor's browser. The `Origin` header reveals a request
 * from another site's page. The `Host` header reveals a request to an attacker's domain that resolves to this machine
 * (DNS rebinding).
 */
import { isIP } from 'node:net';
import { type IncomingMessage } from 'node:http';
import { ApiError } from '../../service/errors';
import { type ConsoleCors } from './console-cors';
import { isLoopback } from '../../platform/loopback';

const WILDCARD_ADDRESSES = new Set(['0.0.0.0', '::']);

export class RequestGuard {
  private readonly allowedHostNames: ReadonlySet<string>;
  private readonly listedNames: ReadonlySet<string>;
  /** Allowed domain suffixes, each with a leading dot. */
  private readonly domains: readonly string[];
  private readonly allowsAnyAddress: boolean;
  /** The last Host header that was accepted. Nearly all requests have the same one. */
  private knownHost: string | undefined;

  /**
   * Creates the guard.
   * @param cors decides which other origins may read: the consoles of the cluster's members
   * @param bindHost the configured listen address
   * @param allowedHosts additional host names of this server, without ports; `*.example.com` matches every subdomain
   * @param advertisedHosts further names of this machine. Unlike `allowedHosts`, they are not taken to be proxies
   */
  constructor(
    private readonly cors: Pick<ConsoleCors, 'mayRead'>,
    bindHost: string,
    allowedHosts: readonly string[],
    advertisedHosts: readonly string[] = [],
  ) {
    this.allowedHostNames = new Set(
      ['localhost', bindHost, ...advertisedHosts].map((name) => withoutBrackets(name.toLowerCase())),
    );
    this.listedNames = new Set(allowedHosts.map((name) => withoutBrackets(name.toLowerCase())));
    this.domains = allowedHosts.filter((name) => name.startsWith('*.')).map((name) => name.slice(1).toLowerCase());
    // If the server listens on all addresses, accept any IP address as the host. This is safe, because a page has an IP
    // address as its origin only if the page was served from that address.
    this.allowsAnyAddress = WILDCARD_ADDRESSES.has(withoutBrackets(bindHost));
  }

  /** Throws PERMISSION_DENIED for a request that is not meant for this server or comes from another origin. */
  check(request: IncomingMessage): void {
    const host = request.headers.host ?? '';
    if (host !== this.knownHost) this.checkHost(host);
    const { origin } = request.headers;
    if (
      origin !== undefined &&
      !isSameOrigin(origin, host) &&
      !this.isProxiedPage(origin, request) &&
      !this.cors.mayRead(request)
    ) {
      const message = `Pages of ${JSON.stringify(origin)} may not use this server. If that is a proxy for this server, add its name to --http-allowed-hosts.`;
      throw new ApiError('ORIGIN_NOT_ALLOWED', message);
    }
  }

  /** Whether the request comes from this server's own page, through a proxy that replaced `Host` or dropped its port. */
  private isProxiedPage(origin: string, { headers }: IncomingMessage): boolean {
    const name = parseHostName(/^https?:\/\/(.*)$/i.exec(origin)?.[1] ?? '');
    if (name === undefined) return false;
    // Pages cannot set this header (W3C Fetch Metadata). The name is still checked, because of DNS rebinding.
    const site = headers['sec-fetch-site'];
    if (site !== undefined) return site === 'same-origin' && this.isAllowedHostName(name);
    // Browsers send it only to HTTPS and loopback addresses. Otherwise, a listed name is trusted, unless `Host` shows
    // that the page is on another port of that name.
    const { host = '' } = headers;
    if (parseHostName(host) !== name || !/:\d+$/.test(host)) return this.isListed(name);
    return isSameOrigin(`${origin}:${origin.startsWith('https:') ? 443 : 80}`, host);
  }

  private checkHost(host: string): void {
    const name = parseHostName(host);
    if (name === undefined || !this.isAllowedHostName(name)) {
      throw new ApiError(
        'HOST_NOT_ALLOWED',
        `This server is not known as ${JSON.stringify(host)}. To allow that name, add it to --http-allowed-hosts.`,
      );
    }
    this.knownHost = host;
  }

  private isAllowedHostName(name: string): boolean {
    return (
      this.allowedHostNames.has(name) ||
      isLoopback(name) ||
      (this.allowsAnyAddress && isIP(name) !== 0) ||
      this.isListed(name)
    );
  }

  private isListed(name: string): boolean {
    return this.listedNames.has(name) || this.domains.some((domain) => name.endsWith(domain));
  }
}

/** The host name of a Host header, in lower case, without brackets and port; undefined if it is malformed. */
function parseHostName(host: string): string | undefined {
  const parts = /^(\[[0-9a-f:.]+\]|[^:[\]/@\s]+)(?::\d{1,5})?$/i.exec(host);
  return parts === null ? undefined : withoutBrackets(parts[1]!.toLowerCase());
}

function withoutBrackets(name: string): string {
  return name.startsWith('[') && name.endsWith(']') ? name.slice(1, -1) : name;
}

/**
 * Whether a request comes from this server's own page. A browser then sends an Origin that matches the Host header
 * exactly.
 */
function isSameOrigin(origin: string, host: string): boolean {
  return (
    origin.toLowerCase() === `http://${host}`.toLowerCase() || origin.toLowerCase() === `https://${host}`.toLowerCase()
  );
}
