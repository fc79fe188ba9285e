import { AllowedTargets, NO_TARGETS } from '../../src/security/allowed-targets';

/**
 * Addresses reserved for documentation (RFC 5737, RFC 3849). They are unassigned, and stand in for public addresses
 * here.
 */
const PUBLIC = '203.0.113.5';
const PUBLIC_6 = '2001:db8::1';
const INSIDE = ['127.0.0.1', '10.1.2.3', '192.168.0.1', '172.31.0.1', '0.0.0.0', '::1', 'fd00::1', 'fe80::1'];

test('nothing is allowed by default', () => {
  const targets = new AllowedTargets(NO_TARGETS);
  for (const host of ['shop.example', PUBLIC, ...INSIDE]) expect(targets.mayAllow(host)).toBe(false);
  expect(targets.allows('shop.example', PUBLIC)).toBe(false);
});

test('a name allows only that host, and a wildcard allows its public subdomains', () => {
  const targets = new AllowedTargets({ ...NO_TARGETS, names: ['shop.example', '*.pay.example'] });
  expect(targets.allows('shop.example', '10.1.2.3')).toBe(true);
  expect(targets.mayAllow('other.example')).toBe(false);
  expect(targets.mayAllow('a.shop.example')).toBe(false);
  expect(targets.allows('a.pay.example', PUBLIC)).toBe(true);
  expect(targets.mayAllow('pay.example')).toBe(false);
  for (const address of INSIDE) expect([address, targets.allows('a.pay.example', address)]).toEqual([address, false]);
});

test('public means reachable over the internet', () => {
  const targets = new AllowedTargets({ ...NO_TARGETS, isPublicAllowed: true });
  for (const address of [PUBLIC, PUBLIC_6]) expect([address, targets.allows('a', address)]).toEqual([address, true]);
  // The last three embed an IPv4 address that is not public.
  for (const address of [...INSIDE, '::ffff:127.0.0.1', '2002:7f00:1::', '64:ff9b::7f00:1']) {
    expect([address, targets.allows('a', address)]).toEqual([address, false]);
    expect(targets.mayAllow(address)).toBe(false);
  }
});

test('a network allows its addresses, by any name', () => {
  const networks = [
    { address: '10.1.0.0', prefix: 16 },
    { address: 'fd00::', prefix: 64 },
  ];
  const targets = new AllowedTargets({ ...NO_TARGETS, networks });
  expect(targets.allows('any.example', '10.1.2.3')).toBe(true);
  expect(targets.allows('any.example', '::ffff:10.1.2.3')).toBe(true);
  expect(targets.allows('any.example', 'fd00::7')).toBe(true);
  expect(targets.allows('any.example', '10.2.0.1')).toBe(false);
  expect([targets.mayAllow('10.1.2.3'), targets.mayAllow('10.2.0.1')]).toEqual([true, false]);
});
