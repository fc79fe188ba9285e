/** Client spans for programs that use OpenTelemetry. A call is traced only if the caller has an active span. */
import { type Span, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';
import { errorText } from '../platform/error-text';
import { LedgerError } from './errors';

const SAMPLED_FLAG = 1;

/** The span of one call within the caller's trace. */
export interface CallSpan {
  /** The W3C Trace Context header that lets the server continue the trace. */
  readonly traceparent: string;
  end(error?: unknown): void;
}

/** Starts a child of the caller's active span. Returns undefined if there is no active span or it is not sampled. */
export function startSpan(name: string): CallSpan | undefined {
  const parent = trace.getActiveSpan();
  if (parent === undefined || (parent.spanContext().traceFlags & SAMPLED_FLAG) === 0) return undefined;
  const span = trace.getTracer('ledger-node').startSpan(name, { kind: SpanKind.CLIENT });
  const { traceId, spanId } = span.spanContext();
  return { traceparent: `00-${traceId}-${spanId}-01`, end: (error) => endSpan(span, error) };
}

/** Awaits the call and ends the span when the call settles. */
export async function inSpan<T>(span: CallSpan, call: Promise<T>): Promise<T> {
  try {
    const result = await call;
    span.end();
    return result;
  } catch (error) {
    span.end(error);
    throw error;
  }
}

function endSpan(span: Span, error: unknown): void {
  if (error !== undefined) {
    const message = error instanceof LedgerError ? error.reason : errorText(error);
    span.setStatus({ code: SpanStatusCode.ERROR, message });
  }
  span.end();
}
