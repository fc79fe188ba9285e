import { NameResolver } from '../../src/discovery/name-resolver';
import { eventually } from './nodes';

interface Question {
  readonly name: string;
  readonly answer: (address: string) => void;
  readonly fail: (error: Error) => void;
}

function resolver(): { names: NameResolver; asked: Question[]; failures: string[]; time: { now: number } } {
  const asked: Question[] = [];
  const failures: string[] = [];
  const time = { now: 0 };
  const names = new NameResolver(
    4,
    () => time.now,
    (name) => failures.push(name),
    {
      addressesOf: (name) =>
        new Promise((resolve, fail) => {
          const answer = (address: string): void =>
            resolve([
              { address: '::1', family: 6 },
              { address, family: 4 },
            ]);
          asked.push({ name, answer, fail });
        }),
    },
  );
  return { names, asked, failures, time };
}

test('a cached answer is used while it is being refreshed', async () => {
  const { names, asked, time } = resolver();
  expect(names.resolve('a')).toBeUndefined();
  expect(names.resolve('a')).toBeUndefined();
  asked[0]!.answer('10.0.0.1');
  await eventually(() => names.resolve('a') === '10.0.0.1', 'it is resolved');
  expect(asked).toHaveLength(1);
  time.now = 30_000;
  expect(names.resolve('a')).toBe('10.0.0.1');
  expect(asked).toHaveLength(2);
  asked[1]!.answer('10.0.0.2');
  await eventually(() => names.resolve('a') === '10.0.0.2', 'the new address is used');
});

test('a name that gets no answer delays no other', async () => {
  const { names, asked } = resolver();
  for (const name of ['a', 'b', 'a', 'b']) names.resolve(name);
  expect(asked.map(({ name }) => name)).toEqual(['a', 'b']);
  asked[1]!.answer('10.0.0.2');
  await eventually(() => names.resolve('b') === '10.0.0.2', 'the second name is resolved');
});

test('a failure is reported, keeps the last answer, and is retried later', async () => {
  const { names, asked, failures, time } = resolver();
  names.resolve('a');
  asked[0]!.answer('10.0.0.1');
  await eventually(() => names.resolve('a') === '10.0.0.1', 'it is resolved');
  time.now = 30_000;
  names.resolve('a');
  asked[1]!.fail(new Error('no name server'));
  await eventually(() => failures.length === 1, 'the failure is told');
  expect(names.resolve('a')).toBe('10.0.0.1');
  expect(asked).toHaveLength(2);
  time.now = 32_000;
  expect(names.resolve('a')).toBe('10.0.0.1');
  expect(asked).toHaveLength(3);
});
