import { NodeTracer } from '../../../src/node/tracing/node-tracer';
import { type Span } from '../../../src/node/tracing/span-messages';

test('only callers who have sampled their trace get spans', () => {
  const spans: Span[] = [];
  const tracer = new NodeTracer(
    (span) => spans.push(span),
    () => 1_000,
  );
  const [trace, parent] = ['a'.repeat(32), 'b'.repeat(16)];
  for (const text of ['', 'junk', `00-${trace}-${parent}-00`, `00-${trace}-short-01`]) {
    expect(tracer.begin('call', [text])).toBeUndefined();
  }
  const call = tracer.begin('call', [`00-${trace}-${parent}-01`]);
  call?.onApplied(0, 7, { replicated: 3, applied: 1 });
  call?.end('LATE');
  const [replicate, apply, whole] = spans;
  expect(whole).toMatchObject({ traceId: trace, parentSpanId: parent, name: 'call', error: 'LATE' });
  expect(replicate).toMatchObject({ name: 'replicate', parentSpanId: whole?.spanId, start: 996, end: 999 });
  expect(apply).toMatchObject({ name: 'apply', parentSpanId: whole?.spanId, start: 999, end: 1_000 });
  // Another node continues the trace under the same span.
  tracer.resume(call?.parents ?? [])?.onApplied(2, 9, { replicated: 3, applied: 1 });
  const attributes = { 'ledger.group': 2, 'ledger.log.index': 9 };
  expect(spans[3]).toMatchObject({ traceId: trace, name: 'replicate', parentSpanId: whole?.spanId, attributes });
  expect(tracer.resume(['', 'junk'])).toBeUndefined();
});
