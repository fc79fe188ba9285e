import { eventually, until } from './until';

test('until waits for an asynchronous condition', async () => {
  let checks = 0;
  await until('the third check', () => Promise.resolve(++checks === 3));
  expect(checks).toBe(3);
});

test('until ends at an error, and explains a timeout', async () => {
  await expect(until('nothing', () => Promise.reject(new Error('broken')))).rejects.toThrow('broken');
  await expect(
    until(
      'rain',
      () => false,
      () => 'It is dry.',
      1,
    ),
  ).rejects.toThrow('rain. It is dry.');
});

test('eventually passes over errors, and takes 0 for a result', async () => {
  const steps = [() => Promise.reject(new Error('not yet')), () => undefined, () => false, () => 0];
  expect(await eventually<unknown>('a number', () => steps.shift()!())).toBe(0);
  await expect(eventually('rain', () => Promise.reject(new Error('dry')), 1)).rejects.toThrow(/rain.*dry/);
});
