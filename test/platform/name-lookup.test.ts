import type { LookupAddress } from 'node:dns';
import { NameLookup } from '../../src/platform/name-lookup';

interface Question {
  readonly name: string;
  answer(address: string): void;
  fail(code: string): void;
}

const SLOW_MS = 4_000;
let asked: Question[];
let names: NameLookup;

beforeEach(() => {
  jest.useFakeTimers();
  asked = [];
  names = new NameLookup({
    lookUp: (name) =>
      new Promise<LookupAddress[]>((resolve, reject) =>
        asked.push({
          name,
          answer: (address) => resolve([{ address, family: 4 }]),
          fail: (code) => reject(Object.assign(new Error(`getaddrinfo ${code} ${name}`), { code })),
        }),
      ),
    now: () => Date.now(),
    maxSlowLookups: () => 1,
  });
});
afterEach(() => void jest.useRealTimers());

/** Resolves to the first address, or to the code of the error. */
const lookUp = (name: string): Promise<string | undefined> =>
  names.addressesOf(name).then(
    (addresses) => addresses[0]?.address,
    ({ code }: NodeJS.ErrnoException) => code,
  );

async function lookUpAndEnd(name: string, ms: number, end: (question: Question) => void): Promise<string | undefined> {
  const result = lookUp(name);
  await jest.advanceTimersByTimeAsync(ms);
  end(asked.at(-1)!);
  await jest.advanceTimersByTimeAsync(0);
  return result;
}

test('callers share the lookup that is in flight, however long it takes', async () => {
  const results = [lookUp('a')];
  await jest.advanceTimersByTimeAsync(SLOW_MS);
  results.push(lookUp('a'), lookUp('b'));
  expect(asked.map(({ name }) => name)).toEqual(['a', 'b']);
  asked[1]!.answer('10.0.0.2');
  expect(await results[2]).toBe('10.0.0.2');
  asked[0]!.answer('10.0.0.1');
  expect(await Promise.all(results)).toEqual(['10.0.0.1', '10.0.0.1', '10.0.0.2']);
});

test('a prompt answer replaces the last address at once', async () => {
  await lookUpAndEnd('a', 0, (question) => question.answer('10.0.0.1'));
  expect(await lookUpAndEnd('a', 100, (question) => question.answer('10.0.0.2'))).toBe('10.0.0.2');
});

test('the last good address is used while the name server is slow, and the late answer afterwards', async () => {
  await lookUpAndEnd('a', 0, (question) => question.answer('10.0.0.1'));
  expect(await lookUpAndEnd('a', SLOW_MS, (question) => question.answer('10.0.0.2'))).toBe('10.0.0.1');
  expect(await lookUpAndEnd('a', SLOW_MS, (question) => question.answer('10.0.0.2'))).toBe('10.0.0.2');
});

test('the last good address outlasts a failing name server by a day', async () => {
  await lookUpAndEnd('a', 0, (question) => question.answer('10.0.0.1'));
  expect(await lookUpAndEnd('a', 0, (question) => question.fail('EAI_AGAIN'))).toBe('10.0.0.1');
  await jest.advanceTimersByTimeAsync(24 * 3_600_000);
  expect(await lookUpAndEnd('a', 0, (question) => question.fail('EAI_AGAIN'))).toBe('EAI_AGAIN');
});

test('a deleted name loses its address', async () => {
  await lookUpAndEnd('a', 0, (question) => question.answer('10.0.0.1'));
  expect(await lookUpAndEnd('a', 0, (question) => question.fail('ENOTFOUND'))).toBe('ENOTFOUND');
  expect(await lookUpAndEnd('a', 0, (question) => question.fail('EAI_AGAIN'))).toBe('EAI_AGAIN');
});

test('dead names fail without waiting again, take turns, and leave room for other names', async () => {
  for (const name of ['x', 'y']) await lookUpAndEnd(name, SLOW_MS, (question) => question.fail('EAI_AGAIN'));
  asked.length = 0;
  const results = Promise.all([lookUp('x'), lookUp('y')]);
  await jest.advanceTimersByTimeAsync(1_000);
  expect(await results).toEqual(['EAI_AGAIN', 'EAI_AGAIN']);
  expect(await lookUpAndEnd('a', 0, (question) => question.answer('10.0.0.1'))).toBe('10.0.0.1');
  expect(asked.map(({ name }) => name)).toEqual(['x', 'a']);
  asked[0]!.fail('EAI_AGAIN');
  await jest.advanceTimersByTimeAsync(0);
  expect(asked.map(({ name }) => name)).toEqual(['x', 'a', 'y']);
  asked[2]!.answer('10.0.0.3');
  await jest.advanceTimersByTimeAsync(0);
  expect(await lookUpAndEnd('y', 0, (question) => question.answer('10.0.0.3'))).toBe('10.0.0.3');
});

test('sockets get a remembered address only if it is selected again', async () => {
  await lookUpAndEnd('a', 0, (question) => question.answer('10.0.0.1'));
  const select = jest.fn(() => {
    throw new Error('not allowed');
  });
  const result = new Promise((resolve) => names.socketOptionsFor(select).lookup('a', { all: true }, resolve));
  await jest.advanceTimersByTimeAsync(SLOW_MS);
  expect(await result).toEqual(new Error('not allowed'));
  expect(select.mock.calls).toEqual([['a', [{ address: '10.0.0.1', family: 4 }]]]);
});
