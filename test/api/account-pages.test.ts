import { DEFAULT_LIMITS } from '../../src/group/limits';
import { type AccountView } from '../../src/ledger/reader';
import { type CallContext } from '../../src/service/call-context';
import { readAccountPage } from '../../src/service/ledger/account-pages';
import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { encodeValues } from '../../src/log/chunk';
import { openAccount } from '../ledger/ledger-under-test';
import { backendOf, SingleNodePort } from '../support/single-node-port';
import { Deadline } from '../../src/platform/deadline';

test('a search that is out of time does not end its page at a match that the caller may not read', async () => {
  const port = new SingleNodePort();
  port.createUsd();
  const names = [...Array.from({ length: 1_500 }, (_, i) => `shop:other:${i}`), 'shop:own'];
  const chunk = encodeValues(
    1,
    names.map((name) => encodeCommand(openAccount(name))),
  );
  await port.submit(
    { type: 1, kind: 'records', chunk, count: names.length, subject: '' },
    new Deadline(performance, 60_000),
  );
  // A policy that does not match by prefix has no scope.
  const grants = { allowsAll: () => false, readScope: () => undefined };
  const access = { grants, mayRead: ({ name }: AccountView) => name === 'shop:own' };
  const context = { access, budget: { stepMs: 0.001, graceMs: 60_000 } } as unknown as CallContext;
  const request = { size: 1, token: '', ledger: '', prefix: 'shop:' };
  const { value } = await readAccountPage(backendOf(port).ledger, DEFAULT_LIMITS, request, { level: 'STALE' }, context);
  expect(value).toMatchObject({ accounts: [{ account: { name: 'shop:own' } }], nextToken: '' });
});
