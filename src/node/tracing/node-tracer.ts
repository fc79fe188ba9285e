import { randomBytes } from 'node:crypto';
import type { CallTrace, CallTracer } from '../../service/call-trace';
import { MAX_TRACES, type WritePhases, type WriteTrace } from '../../group/node-port';
import type { Span } from './span-messages';

const TRACEPARENT_PATTERN = /^[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})/;
const SAMPLED_FLAG = 1;

/** Identifies a span that can be the parent of other spans. */
interface SpanRef {
  readonly traceId: string;
  readonly spanId: string;
}

/**
 * Creates a span for each call that the caller has marked as sampled. The node that performs the write adds two child
 * spans, one for replication and one for applying the write to the ledger.
 */
export class NodeTracer implements CallTracer {
  constructor(
    private readonly add: (span: Span) => void,
    /** Returns milliseconds since the Unix epoch, with a fractional part. */
    private readonly now: () => number,
  ) {}

  begin(name: string, parents: readonly string[]): CallTrace | undefined {
    const sampledParents = parseSampledParents(parents);
    if (sampledParents.length === 0) return undefined;
    const start = this.now();
    const calls = sampledParents.map((parent) => ({ parent, place: { traceId: parent.traceId, spanId: newSpanId() } }));
    const end = (error?: string): void => {
      const span = { name, isServer: true, start, end: this.now(), attributes: {}, error };
      for (const { parent, place: ref } of calls) this.add({ ...ref, parentSpanId: parent.spanId, ...span });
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
    const addChild = (name: string, from: number, to: number): void => {
      const ids = { traceId: ref.traceId, spanId: newSpanId(), parentSpanId: ref.spanId };
      this.add({ ...ids, name, isServer: false, start: from, end: to, attributes });
    };
    addChild('replicate', committedAt - replicated, committedAt);
    addChild('apply', committedAt, end);
  }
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
