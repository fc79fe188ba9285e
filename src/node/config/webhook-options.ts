import { isIP } from 'node:net';
import { type TargetRules } from '../../security/allowed-targets';
import { HOST_NAME_PATTERN, OptionError, parseList } from './units';

const PUBLIC_KEYWORD = 'public';

/** Parses `--webhook-allow`. */
export function parseTargets(text: string): TargetRules {
  const items = parseList(text.toLowerCase(), 'host names or networks');
  const networks = items.flatMap((item) => networkOf(item) ?? []);
  const names = items.filter((item) => item !== PUBLIC_KEYWORD && networkOf(item) === undefined);
  const invalidName = names.find((name) => !HOST_NAME_PATTERN.test(name));
  if (invalidName !== undefined) {
    throw new OptionError(
      `"${invalidName}" is not a host name (such as hooks.example.com), a network (such as 10.0.0.0/8) or "public"`,
    );
  }
  return { names, networks, isPublicAllowed: items.includes(PUBLIC_KEYWORD) };
}

/** Parses a network in CIDR notation. A single address counts as a network that contains only that address. */
function networkOf(item: string): TargetRules['networks'][number] | undefined {
  const [address = '', length, ...rest] = item.split('/');
  const bits = { 0: 0, 4: 32, 6: 128 }[isIP(address)] ?? 0;
  const prefix = length === undefined ? bits : /^\d{1,3}$/.test(length) ? Number(length) : Infinity;
  return bits > 0 && rest.length === 0 && prefix <= bits ? { address, prefix } : undefined;
}
