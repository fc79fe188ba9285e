/** The messages between the node and the thread that exports its spans. */
import type { OtlpSettings } from './otlp-settings';

/** A finished span. */
export interface Span {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId: string;
  readonly name: string;
  readonly isServer: boolean;
  /** Milliseconds since the Unix epoch, with a fractional part. */
  readonly start: number;
  readonly end: number;
  readonly attributes: Readonly<Record<string, string | number>>;
  /** The error message, if the operation failed. */
  readonly error?: string | undefined;
}

export interface ExportThreadData {
  readonly settings: OtlpSettings;
  readonly resource: Readonly<Record<string, string>>;
}

export interface MessageToExportThread {
  readonly spans: readonly Span[];
  /** If true, the thread flushes all its spans and exits. */
  readonly isLast: boolean;
}

export type MessageFromExportThread = { readonly kind: 'ready' } | { readonly kind: 'warning'; readonly text: string };
