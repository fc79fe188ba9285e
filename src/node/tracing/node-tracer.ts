import { randomBytes } from 'node:crypto';
import type { CallSummary, CallTrace } from '../../service/call-trace';
import { MAX_TRACES, type WritePhases, type WriteTrace } from '../../group/node-port';
import type { Span } from './span-messages';

const TRACEPARENT_PATTERN = /^[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})/;
const SAMPLED_FLAG = 1;
/** Shorter waits explain nothing, and would only multiply the spans. */
const MIN_WAIT_SPAN_MS = 10;

/** Identifies a span that can be the parent of other spans. */
interface SpanRef {
  readonly traceId: string;
  readonly spanId: string;
}

/**
 * Creates a span for each call that the caller has marked as sampled, with a child span for each of its waits. The node
 * that performs the write adds two child spans,
 * one for replication and one for applying the write to the ledger.
 */
export class NodeTracer {
  constructor(
    private readonly add: (span: Span) => void,
    /** Returns milliseconds since the Unix epoch, with a fractional part. */
    private readonly now: () => number,
  ) {}

  /** Returns undefined if none of the `traceparent` values is sampled. */
  begin(name: string, parents: readonly string[]): CallTrace | undefined {
    const sampledParents = parseSampledParents(parents);
    if (sampledParents.length === 0) return undefined;
    const start = this.now();
    const calls = sampledParents.map((parent) => ({ parent, place: { traceId: parent.traceId, spanId: newSpanId() } }));
    const end = (error?: string, summary?: CallSummary): void => {
      const span = { name, isServer: true, start, end: this.now(), attributes: attributesOf(summary), error };
      const waits = summary?.waits.filter(({ from, to }) => to - from >= MIN_WAIT_SPAN_MS) ?? [];
      for (const { parent, place: ref } of calls) {
        for (const wait of waits) this.addChild(ref, `wait ${wait.name}`, start + wait.from, start + wait.to, {});
        this.add({ ...ref, parentSpanId: parent.spanId, ...span });
      }
    };
    return { ...this.writeTraceFor(calls.map(({ place: ref }) => ref)), end };
  }

  /**
   * Continues the traces of a write that another node has forwarded. Returns undefined if none of the traces was
   * sampled.
   */
  readonly resume = (parents: readonly string[]): WriteTrace | undefined => {
    const refs = parseSampledParents(parents);
    return refs.length === 0 ? undefined : this.writeTraceFor(refs);
  };

  private writeTraceFor(refs: readonly SpanRef[]): WriteTrace {
    return {
      parents: refs.map(({ traceId, spanId }) => `00-${traceId}-${spanId}-01`),
      onApplied: (group, index, parts) => refs.forEach((ref) => this.addWriteSpans(ref, group, index, parts)),
    };
  }

  private addWriteSpans(ref: SpanRef, group: number, index: number, { replicated, applied }: WritePhases): void {
    const end = this.now();
    const committedAt = end - applied;
    const attributes = { 'ledger.group': group, 'ledger.log.index': index };
    this.addChild(ref, 'replicate', committedAt - replicated, committedAt, attributes);
    this.addChild(ref, 'apply', committedAt, end, attributes);
  }

  private addChild(parent: SpanRef, name: string, start: number, end: number, attributes: Span['attributes']): void {
    const ids = { traceId: parent.traceId, spanId: newSpanId(), parentSpanId: parent.spanId };
    this.add({ ...ids, name, isServer: false, start, end, attributes });
  }
}

function attributesOf(summary: CallSummary | undefined): Span['attributes'] {
  if (!summary) return {};
  return { 'ledger.result': summary.result, ...(summary.ids.length > 0 && { 'ledger.id': summary.ids.join(', ') }) };
}

function newSpanId(): string {
  return randomBytes(8).toString('hex');
}

/** Parses traceparent headers, omitting those that are malformed or not sampled. */
function parseSampledParents(traceparents: readonly string[]): readonly SpanRef[] {
  const refs = traceparents.flatMap((text) => {
    const [, traceId, spanId, flags] = TRACEPARENT_PATTERN.exec(text) ?? [];
    if (traceId === undefined || spanId === undefined || (parseInt(flags!, 16) & SAMPLED_FLAG) === 0) return [];
    return { traceId, spanId };
  });
  return refs.slice(0, MAX_TRACES);
}
