import { bench } from './run-bench';

test('the growth of a history of orders is printed as a table', () => {
  const { status, stdout, stderr } = bench('orders', '--growth', '200,400', '--buyers', '100', '--in-flight', '4');
  expect([status, stderr]).toEqual([0, expect.any(String)]);
  expect(stdout).toMatch(/^\| one node \| \d+ orders \| \d+ orders \| ratio \|.*largest snapshot.*bytes per order/s);
});

test('packed rows in several partitions are compared with a baseline', () => {
  const flags = '--partitions 2 --accounts 50 --after 100000 --baseline . --rounds 1 --seconds 0.1';
  const { status, stdout, stderr } = bench('packed', ...flags.split(' '));
  expect([status, stderr]).toEqual([0, expect.any(String)]);
  expect(stdout).toMatch(/\| this version( \| [\d,.]+){5} \|\n\| the baseline( \| [\d,.]+){4} \| 1\.00 \|/);
});

test('the processor time of refunds and of rows beside locks is printed as a table', () => {
  const { status, stdout, stderr } = bench(...'costs --lines refunds,locked-rows --rounds 1 --seconds 0.1'.split(' '));
  expect([status, stderr]).toEqual([0, expect.any(String)]);
  expect(stdout).toMatch(
    /\| a partial refund of an order \| [\d,.]+ µs \|.*\| relative to the load alone \| [\d.]+ \|/s,
  );
});

test('starts with synthetic histories are printed as a table', () => {
  const { status, stdout, stderr } = bench(...'starts --percent 1 --starts 1'.split(' '));
  expect([status, stderr]).toEqual([0, expect.any(String)]);
  expect(stdout).toMatch(
    /\| the entries of five years \| 3 \| 470,000,000( \| [\d,.]+){3} \|.*3,000 runs take \d+ KiB/s,
  );
});

test('a sweep of grants with late refunds is printed as a table', () => {
  const { status, stdout, stderr } = bench('sweep', '--grants', '10');
  expect([status, stderr]).toEqual([0, expect.any(String)]);
  expect(stdout).toMatch(/\| this version \| 10 \| 12( \| [\d.]+){2} \|/);
});
