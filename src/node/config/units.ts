/** Parses durations, sizes and addresses. Every function throws an `OptionError` with a message for the operator. */

/** An invalid flag, environment variable or configuration key. The process prints one line and exits with status 2. */
export class OptionError extends Error {
  override readonly name = 'OptionError';
}

const DURATION_UNITS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

const SIZE_UNITS: Readonly<Record<string, number>> = {
  b: 1,
  k: 1_000,
  kb: 1_000,
  kib: 1_024,
  m: 1_000_000,
  mb: 1_000_000,
  mib: 1_048_576,
  g: 1_000_000_000,
  gb: 1_000_000_000,
  gib: 1_073_741_824,
};

/**
 * Parses a duration such as `75ms`, `1.5s`, `10m`, `24h` or `7d` into whole milliseconds. A number without a unit is in
 * milliseconds.
 */
export function parseDuration(text: string): number {
  const match = /^(\d+(?:\.\d+)?)\s*(ms|s|m|h|d)?$/.exec(text.trim());
  const factor = DURATION_UNITS[match?.[2] ?? 'ms'];
  if (!match || factor === undefined) {
    throw new OptionError(`"${text}" is not a duration: write a number with a unit, such as 75ms, 10s, 24h or 7d`);
  }
  const value = Math.round(Number(match[1]) * factor);
  if (!Number.isSafeInteger(value)) throw new OptionError(`"${text}" is too long a duration`);
  return value;
}

/**
 * Parses a range such as `300ms-600ms` or `300-600ms` into `[low, high]` in milliseconds. If the text is a single
 * duration, `low` is that duration and `high` is twice as long.
 */
export function parseDurationRange(text: string): readonly [number, number] {
  const parts = text.split(/\s*[-–]\s*/);
  if (parts.length === 1) {
    const low = parseDuration(text);
    return [low, low * 2];
  }
  const [first, second, extra] = parts;
  if (first === undefined || second === undefined || extra !== undefined) {
    throw new OptionError(`"${text}" is not a range of durations: write it as 300ms-600ms`);
  }
  const unit = /[a-z]+$/.exec(second.trim())?.[0] ?? 'ms';
  const low = parseDuration(/[a-z]$/.test(first.trim()) ? first : `${first}${unit}`);
  const high = parseDuration(second);
  if (low >= high) throw new OptionError(`"${text}" is an empty range: its lower end must be below its upper end`);
  return [low, high];
}

/** Parses a size such as `1048576`, `1MiB`, `64 MiB` or `2GB` into whole bytes. */
export function parseSize(text: string): number {
  const match = /^(\d+(?:\.\d+)?)\s*([kmg]?i?b?)$/i.exec(text.trim());
  const unit = match?.[2]?.toLowerCase();
  const factor = unit === undefined ? undefined : unit === '' ? 1 : SIZE_UNITS[unit];
  if (!match || factor === undefined) {
    throw new OptionError(`"${text}" is not a size: write a number of bytes, or one with a unit such as 64MiB`);
  }
  const value = Math.round(Number(match[1]) * factor);
  if (!Number.isSafeInteger(value)) throw new OptionError(`"${text}" is too large a size`);
  return value;
}

/**
 * Parses an address such as `127.0.0.1:8300`, `node1:8300` or `[::1]:8300`. Port 0 lets the system choose a free port.
 */
export function parseAddress(text: string): Address {
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([^:\s[\]]+)):(\d{1,5})$/.exec(text.trim());
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  if (host === undefined || !(port >= 0 && port <= 65_535)) {
    throw new OptionError(`"${text}" is not an address: write host:port, such as 127.0.0.1:8300 or [::1]:8300`);
  }
  return { host, port };
}

/**
 * Returns true for every notation that a listener treats as "all addresses": `0.0.0.0`, its short forms `0` and `0.0`,
 * `::` and `::ffff:0.0.0.0`.
 */
export function isWildcard(host: string): boolean {
  return /^(::ffff:)?[0.:]+$/i.test(host);
}

/** A host name in lower case, which may start with `*.` to match all subdomains. */
export const HOST_NAME_PATTERN = /^(\*\.)?[a-z0-9_]([a-z0-9_.-]*[a-z0-9_])?$/;

const MAX_LIST_ITEMS = 64;

/** Splits a comma-separated list. `itemsName` names its items in the error message. */
export function parseList(text: string, itemsName: string): string[] {
  const items = text.split(',').flatMap((item) => item.trim() || []);
  if (items.length > 0 && items.length <= MAX_LIST_ITEMS) return items;
  throw new OptionError(`write 1 to ${MAX_LIST_ITEMS} ${itemsName}, separated by commas`);
}
import { type Address } from '../../discovery/address';
