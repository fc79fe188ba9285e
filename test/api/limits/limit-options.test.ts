import { quotasOf } from '../../../src/service/limits/quotas';
import { DEFAULT_LIMITS } from '../../../src/group/limits';
import { POLICY_MAX_BYTES } from '../../../src/ledger/metadata/access-rules';
import { quotaOverridesOf } from '../../../src/node/config/limit-options';
import { MAX_LIST_ITEMS, maxBytesOf } from '../../../src/proto/field-limits';

const MIB = 1024 * 1024;

test('flags set the limits of the node and of one caller', () => {
  const flags = { 'max-streams': '7', 'max-calls-per-caller': 'off', 'max-buffer-bytes': '400MiB' };
  expect(quotasOf(quotaOverridesOf(flags))).toMatchObject({
    node: { streams: 7, bufferBytes: 400 * MIB },
    caller: { calls: Infinity, bufferBytes: 100 * MIB },
  });
});

test.each([
  ['max-streams', '0'],
  ['max-connections-per-caller', '1.5'],
  ['max-request-rate', 'many'],
  ['max-buffer-bytes', '1MiB'],
  ['max-buffer-bytes-per-caller', 'much'],
])('--%s %s is refused by name', (flag, text) => {
  expect(() => quotaOverridesOf({ [flag]: text })).toThrow(`--${flag}: "${text}"`);
});

test('the buffer sizes depend on the heap size', () => {
  expect(quotasOf({}, 512 * MIB)).toMatchObject({
    node: { bufferBytes: 256 * MIB },
    caller: { bufferBytes: 64 * MIB },
  });
  expect(quotasOf({}, 8192 * MIB).node.bufferBytes).toBe(1024 * MIB);
});

test('by default, one address may hold the 1,000 streams of each API and the 4,096 connections that programs rely on', () => {
  expect(quotasOf().caller.streams).toBeGreaterThanOrEqual(2000);
  expect(quotasOf().caller.connections).toBeGreaterThanOrEqual(4096);
});

test("the decoder's copies of the limits match those of the handlers", () => {
  expect(MAX_LIST_ITEMS).toBe(DEFAULT_LIMITS.batchItems);
  expect(maxBytesOf('SetPolicyRequest', 'policy')).toBe(POLICY_MAX_BYTES);
});
