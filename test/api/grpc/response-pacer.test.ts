import { ResponsePacer } from '../../../src/api/grpc/calls/response-pacer';

/** Returns how many of `count` responses are sent in each iteration of the event loop. */
async function slicesOf(count: number): Promise<number[]> {
  const deferred: (() => void)[] = [];
  const pacer = new ResponsePacer((task) => deferred.push(task));
  const order: number[] = [];
  const responses = Array.from({ length: count }, async (_, i) => {
    await pacer.turn();
    order.push(i);
  });
  const slices: number[] = [];
  for (let before = 0; deferred.length > 0; before = order.length, deferred.shift()!()) {
    await new Promise((resolve) => setImmediate(resolve));
    slices.push(order.length - before);
  }
  await Promise.all(responses);
  expect(order).toEqual([...responses.keys()]);
  expect(pacer.turn()).toBeUndefined();
  return slices;
}

test('a lone response is not delayed', async () => {
  expect(await slicesOf(1)).toEqual([1]);
});

test('a burst of responses is sent in slices, in order', async () => {
  expect(await slicesOf(100)).toEqual([32, 32, 32, 4]);
});

test('a long queue is sent in larger slices', async () => {
  expect((await slicesOf(8032))[1]).toBe(1000);
});
