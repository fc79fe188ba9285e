import { isIP, isIPv6 } from 'node:net';

/** A network address, written as `127.0.0.1:8301`, `node1:8301` or `[::1]:8301`. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Maximum length of an address. A datagram stores the length in one byte and also needs space for other fields. */
export const MAX_ADDRESS_BYTES = 255;

const ADDRESS_PATTERN =
  /^(?:\[([0-9a-fA-F:.]+(?:%[0-9A-Za-z._-]+)?)\]|([A-Za-z0-9](?:[A-Za-z0-9._-]*[A-Za-z0-9])?)):(0|[1-9]\d{0,4})$/;

/** Parses an address. Returns undefined if it is invalid. Port 0 means that any free port is used. */
export function parseAddress(text: string): Address | undefined {
  if (text.length > MAX_ADDRESS_BYTES) return undefined;
  const match = ADDRESS_PATTERN.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  if (host === undefined || port > 65_535) return undefined;
  if (match?.[1] !== undefined && !isIPv6(host)) return undefined;
  return { host, port };
}

export function formatAddress({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Whether other nodes can send to this address: it has a non-zero port and its host is not a wildcard. */
export function isReachable(text: string): boolean {
  const address = parseAddress(text);
  return address !== undefined && address.port > 0 && !isWildcard(address.host);
}

/** Returns true for `0.0.0.0` and for every spelling of `::`. */
export function isWildcard(host: string): boolean {
  return isIP(host) !== 0 && /^[0:.]+$/.test(host);
}
