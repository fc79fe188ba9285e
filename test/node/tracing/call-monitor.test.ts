import { NodeError } from '../../../src/errors/node-error';
import { ResultCode } from '../../../src/ledger/commands/result-codes';
import { CallMonitor } from '../../../src/node/tracing/call-monitor';
import { NodeTracer } from '../../../src/node/tracing/node-tracer';
import { type Span } from '../../../src/node/tracing/span-messages';
import { transfer } from '../../ledger/ledger-under-test';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

function monitored() {
  const [lines, spans] = [[] as object[], [] as Span[]];
  const tracer = new NodeTracer(
    (span) => spans.push(span),
    () => performance.now(),
  );
  const events = { warn: (fields: object) => lines.push(fields) };
  return { lines, spans, monitor: new CallMonitor({ tracer, slowMs: 1_000, conditions: () => ({}), events }) };
}

test('the log line and the spans of a slow call have its id, its result and all of its time', async () => {
  const { lines, spans, monitor } = monitored();
  const timeline = monitor.begin('call', [`00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`]);
  const wait = (name: string, ms: number) => timeline.record(name, new Promise((done) => setTimeout(done, ms)));
  timeline.noteCommands(() => [transfer({ id: 'order-1', from: 'a', to: 'b', amount: 1n })]);
  wait('read', 300);
  wait('read', 400);
  await jest.advanceTimersByTimeAsync(500);
  wait('write', 2_600);
  await jest.advanceTimersByTimeAsync(2_600);
  timeline.noteOutcomes(
    [ResultCode.LINKED_TRANSFER_FAILED, ResultCode.CONDITION_FAILED].map((result) => ({ result }) as any),
  );
  timeline.end();
  const spentMs = { read: 400, write: 2_600, other: 100 };
  expect(lines).toEqual([{ call: 'call', ids: ['order-1'], result: 'condition_failed', ms: 3_100, spentMs }]);
  expect(spans.map(({ name, start, end }) => `${name} ${end - start}`)).toEqual([
    'wait read 300',
    'wait read 400',
    'wait write 2600',
    'call 3100',
  ]);
  expect(spans.at(-1)?.attributes).toEqual({ 'ledger.id': 'order-1', 'ledger.result': 'condition_failed' });
});

test('fast calls are not logged, and slow ones at a bounded rate', () => {
  const { lines, monitor } = monitored();
  monitor.begin('fast').end();
  const timelines = Array.from({ length: 50 }, () => monitor.begin('slow'));
  jest.advanceTimersByTime(1_000);
  for (const timeline of timelines) timeline.end(new NodeError('NO_LEADER', 'There is no leader.'));
  expect(lines).toEqual(Array(10).fill(expect.objectContaining({ call: 'slow', result: 'NO_LEADER' })));
  expect(monitor.slowCalls).toBe(50);
});
