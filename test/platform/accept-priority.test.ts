import { AcceptPriority, MAX_HOLD_MS, MAX_ITERATIONS } from '../../src/platform/accept-priority';

function eventLoop(iterationMs = 0) {
  const deferred: (() => void)[] = [];
  const started: number[] = [];
  let requests = 0;
  const priority = new AcceptPriority(
    () => requests * iterationMs,
    (task) => deferred.push(task),
  );
  const iterate = (accepts: boolean) => {
    if (accepts) priority.noteConnection();
    const request = requests++;
    priority.run(() => started.push(request));
    for (const task of deferred.splice(0)) task();
  };
  return { iterate, started };
}

test('requests start together and in order once no connection is left to accept', () => {
  const { iterate, started } = eventLoop();
  [false, true, true].forEach(iterate);
  expect(started).toEqual([0]);
  iterate(false);
  expect(started).toEqual([0, 1, 2, 3]);
});

test.each([
  [0, MAX_ITERATIONS],
  [MAX_HOLD_MS / 4, 4],
])('a flood whose iterations take %d ms lets requests start after every %d', (iterationMs, count) => {
  const { iterate, started } = eventLoop(iterationMs);
  for (let i = 1; i <= 3 * count; i++) {
    iterate(true);
    expect(started).toHaveLength(i - (i % count));
  }
});
