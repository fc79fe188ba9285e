/** An id belongs to a transfer or to a transaction, wherever the two requests go and whenever they arrive. */
import { type Command } from '../../src/ledger/commands/commands';
import { EvictingState } from '../ledger/evicting-state';
import {
  decodeRows,
  LedgerUnderTest,
  linked,
  packed,
  pending,
  post,
  reversal,
  uuid,
} from '../ledger/ledger-under-test';
import { recordsOf } from '../ledger/money-flows/flow-drawer';
import { sendRequest } from '../ledger/money-flows/send-texts';
import { encodePackedRows } from '../support/record-bytes';
import { FundedPartitions, pay } from './funded-partitions';
import { letRequestsAdvance, nameOf } from './in-memory-partitions';
import { submitRows } from '../support/ledger-writes';

const REFUSED = 'exists_with_different_kind';

type Request = (id: string, from: string, to: string) => Command[];

const TRANSFERS: Record<string, Request> = {
  payment: (id, from, to) => [pay(id, from, to)],
  hold: (id, from, to) => [pending({ id, from, to, amount: '1' })],
  post: (id, from, to) => [{ ...post({ id, to: `held ${from}${to}`, amount: '0.01' }), keepRest: true } as Command],
  refund: (id, from, to) => [reversal({ id, to: `paid ${from}${to}`, amount: '0.01' })],
  member: (id, from, to) => linked(`around ${id}`, pay(id, from, to)),
};
const TRANSACTIONS: Record<string, Request> = {
  transaction: (id, from, to) => linked(id, pay(`${id} 1`, from, to), pay(`${id} 2`, to, from)),
  send: (id, from, to) => recordsOf(sendRequest(id, `1: ${from} → ${to}`)),
};
/** Local in two partitions, and across partitions from two sides. */
const ROUTES = ['ae', 'dh', 'ab', 'cd'];

const PAIRS = Object.keys(TRANSFERS).flatMap((one) =>
  Object.keys(TRANSACTIONS).flatMap((other) => [
    [one, other],
    [other, one],
  ]),
);
const requestOf = (kind: string, id: string, route: string): Command[] =>
  (TRANSFERS[kind] ?? TRANSACTIONS[kind])!(id, route[0]!, route[1]!);

const TARGETS = ROUTES.flatMap(([from = '', to = '']) => [
  pay(`paid ${from}${to}`, from, to, '5'),
  pending({ id: `held ${from}${to}`, from, to, amount: '5' }),
]);

describe('with four partitions', () => {
  let partitions: FundedPartitions;
  const resultOf = async (commands: Command[]): Promise<string> => (await partitions.results(...commands))[0]!;

  async function start(rules?: number): Promise<void> {
    partitions = await FundedPartitions.start(rules);
    await partitions.submit(...TARGETS);
  }

  afterEach(() => partitions.finish());

  test.each(PAIRS)('the id of a %s is refused to a %s', async (first, second) => {
    await start();
    // Consecutive UUIDs have different home partitions, and five ids cover all of them in four rounds.
    let number = 1;
    for (const [one, other] of ROUTES.flatMap((route) => ROUTES.map((next) => [route, next] as const))) {
      const id = number % 5 === 0 ? `text ${number++}` : uuid(number++);
      const requests = [requestOf(first, id, one), requestOf(second, id, other)];
      const results: string[] = [];
      for (const request of [...requests, ...requests]) results.push(await resultOf(request));
      expect([id, one, other, ...results]).toEqual([id, one, other, 'ok', REFUSED, 'ok again', REFUSED]);
    }
  });

  test.each(['transaction', 'send'])('of a payment and a %s that arrive together, only one pays', async (kind) => {
    await start();
    let number = 1;
    for (const [one, other] of ROUTES.flatMap((route) => ROUTES.map((next) => [route, next] as const)))
      for (const isPaymentFirst of [true, false, true]) {
        const id = uuid(number++);
        const requests = [requestOf('payment', id, one), requestOf(kind, id, other)];
        const results = await Promise.all((isPaymentFirst ? requests : requests.toReversed()).map(resultOf));
        expect([id, one, other, ...results.toSorted()]).toEqual([id, one, other, REFUSED, 'ok']);
      }
  });

  test.each(ROUTES)('a send on the route %s does not take the id of a transfer in flight', async (route) => {
    await start();
    const credit = partitions.holdBack(3, 'reserve_crossing');
    const payment = resultOf([pay(uuid(4), 'a', 'b')]);
    await credit.arrived;
    const send = resultOf(requestOf('send', uuid(4), route));
    await letRequestsAdvance();
    credit.release();
    expect([await payment, await send]).toEqual(['ok', REFUSED]);
  });

  test('a packed row does not take the id of a send', async () => {
    await start();
    const { ledger } = partitions;
    const handleOf = (name: string): number => ledger.reader.account(name)!.handle;
    const routes = ROUTES.flatMap((route) => ROUTES.map((next) => [route, next] as const));
    for (const [i, [route]] of routes.entries()) await partitions.submit(...requestOf('send', uuid(1 + 5 * i), route));
    const rows = routes.map(([, [from = '', to = '']], i) => packed(1 + 5 * i, handleOf(from), handleOf(to), 1n));
    const { outcomes } = await submitRows(ledger, encodePackedRows(rows), { subject: '', timeoutMs: 20_000 });
    expect(decodeRows(outcomes).map(nameOf)).toEqual(rows.map(() => REFUSED));
  });

  test.each(ROUTES)('a transaction on the route %s may share its id with one of its transfers', async (route) => {
    await start();
    const own = pay('order', route[0]!, route[1]!);
    const transaction = linked('order', pay('fee', route[1]!, route[0]!), own);
    expect(await partitions.results(...transaction)).toEqual(['ok', 'ok']);
    expect(await partitions.results(...transaction, own)).toEqual(['ok again', 'ok again', 'ok again']);
  });

  test('requests of rules version 9 keep their answers and their ids', async () => {
    await start(9);
    const both = ROUTES.flatMap((one) =>
      ROUTES.flatMap((other) => [requestOf('payment', one + other, one), requestOf('send', one + other, other)]),
    );
    const single = ROUTES.flatMap((route) => [
      requestOf('payment', `p ${route}`, route),
      requestOf('send', `s ${route}`, route),
    ]);
    for (const request of [...both, ...single]) expect(await resultOf(request)).toBe('ok');
    await partitions.untilIdle();
    for (const group of partitions.groups) group.switchRules(10);
    for (const request of both) expect(await resultOf(request)).toBe('ok again');
    for (const one of ROUTES)
      for (const other of ROUTES) {
        expect(await resultOf(requestOf('send', `p ${one}`, other))).toBe(REFUSED);
        expect(await resultOf(requestOf('payment', `s ${one}`, other))).toBe(REFUSED);
      }
  });
});

test.each(PAIRS)('the id of a %s whose rows are on disk is refused to a %s', (first, second) => {
  const ledger = Object.assign(new LedgerUnderTest(), { state: new EvictingState(true) });
  ledger.state.switchRules(10);
  for (const { payload } of LedgerUnderTest.withAccounts(...'abcdeh').batches) ledger.apply(payload);
  ledger.do(...[...'abcdeh'].map((name) => pay(`fund ${name}`, 'bank', name, '100')), ...TARGETS);
  for (const id of [uuid(1), 'text']) {
    expect(ledger.results(...requestOf(first, id, 'ae'))[0]).toBe('ok');
    expect(ledger.results(...requestOf(second, id, 'dh'))[0]).toBe(REFUSED);
  }
  const [row] = ledger.rows([packed(1, ledger.handle('b'), ledger.handle('c'), 1n)]);
  expect(nameOf(row!) === REFUSED).toBe(first in TRANSACTIONS);
});
