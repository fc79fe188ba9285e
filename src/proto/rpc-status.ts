/**
 * Encodes and decodes google.rpc.Status, with the detail types that the server sends, for the `grpc-status-details-bin`
 * trailer.
 *
 * Source: googleapis, google/rpc/status.proto and google/rpc/error_details.proto (field numbers and type names).
 */
import { fromJSON, type MessageTypeDefinition, type PackageDefinition } from '@grpc/proto-loader';
import { type ServiceError } from '@grpc/grpc-js';

export const STATUS_DETAILS_KEY = 'grpc-status-details-bin';

export interface FieldViolation {
  /** Path of the field in the request, e.g. `record.type`. */
  readonly field: string;
  readonly description: string;
}

export interface ErrorInfo {
  readonly reason: string;
  readonly domain: string;
  readonly metadata: Readonly<Record<string, string>>;
}

export interface RpcStatus {
  /** Canonical gRPC code. */
  readonly code: number;
  readonly message: string;
  readonly errorInfo?: ErrorInfo;
  readonly fieldViolations?: readonly FieldViolation[];
  readonly retryAfterMs?: number | undefined;
}

/** The detail types. A map is declared in its wire form, as a repeated message of key and value. */
export const ERROR_DETAILS_PROTO = {
  ErrorInfo: {
    fields: {
      reason: { type: 'string', id: 1 },
      domain: { type: 'string', id: 2 },
      metadata: { rule: 'repeated', type: 'MetadataEntry', id: 3 },
    },
    nested: { MetadataEntry: { fields: { key: { type: 'string', id: 1 }, value: { type: 'string', id: 2 } } } },
  },
  BadRequest: {
    fields: { field_violations: { rule: 'repeated', type: 'FieldViolation', id: 1 } },
    nested: {
      FieldViolation: { fields: { field: { type: 'string', id: 1 }, description: { type: 'string', id: 2 } } },
    },
  },
  RetryInfo: {
    fields: { retry_delay: { type: 'Delay', id: 1 } },
    nested: { Delay: { fields: { seconds: { type: 'int64', id: 1 }, nanos: { type: 'int32', id: 2 } } } },
  },
};

const STATUS_PROTO = {
  fields: {
    code: { type: 'int32', id: 1 },
    message: { type: 'string', id: 2 },
    details: { rule: 'repeated', type: 'Any', id: 3 },
  },
  nested: { Any: { fields: { type_url: { type: 'string', id: 1 }, value: { type: 'bytes', id: 2 } } } },
};

const TYPE_URL_PREFIX = 'type.googleapis.com/google.rpc.';

interface Messages {
  Status: { code: number; message: string; details: Detail[] };
  ErrorInfo: { reason: string; domain: string; metadata: { key: string; value: string }[] };
  BadRequest: { field_violations: readonly FieldViolation[] };
  RetryInfo: { retry_delay: { seconds: number; nanos: number } | null };
}

type Detail = { type_url: string; value: Buffer };

let definitions: PackageDefinition | undefined;

function codec<Name extends keyof Messages>(name: Name): MessageTypeDefinition<Messages[Name], Messages[Name]> {
  definitions ??= fromJSON(
    { nested: { ...ERROR_DETAILS_PROTO, Status: STATUS_PROTO } },
    { longs: Number, defaults: true },
  );
  return definitions[name] as unknown as MessageTypeDefinition<Messages[Name], Messages[Name]>;
}

function packDetail<Name extends keyof Messages>(name: Name, message: Messages[Name]): Detail {
  return { type_url: TYPE_URL_PREFIX + name, value: codec(name).serialize(message) };
}

function unpackDetails<Name extends keyof Messages>(name: Name, details: readonly Detail[]): Messages[Name][] {
  const matchingDetails = details.filter((detail) => detail.type_url === TYPE_URL_PREFIX + name);
  return matchingDetails.map(({ value }) => codec(name).deserialize(value));
}

export function encodeRpcStatus({ code, message, errorInfo, fieldViolations = [], retryAfterMs }: RpcStatus): Buffer {
  const details: Detail[] = [];
  if (errorInfo !== undefined) {
    const metadata = Object.entries(errorInfo.metadata).map(([key, value]) => ({
      key,
      value: toWellFormedText(value),
    }));
    details.push(packDetail('ErrorInfo', { ...errorInfo, metadata }));
  }
  const violations = fieldViolations.map(({ field, description }) => ({
    field: toWellFormedText(field),
    description: toWellFormedText(description),
  }));
  if (violations.length > 0) details.push(packDetail('BadRequest', { field_violations: violations }));
  if (retryAfterMs !== undefined) {
    const delay = { seconds: Math.floor(retryAfterMs / 1000), nanos: Math.round((retryAfterMs % 1000) * 1e6) };
    details.push(packDetail('RetryInfo', { retry_delay: delay }));
  }
  return codec('Status').serialize({ code, message: toWellFormedText(message), details });
}

/** Returns the status in a failed call's trailers, or undefined if the server sent none or it cannot be decoded. */
export function statusOf(error: Pick<ServiceError, 'metadata'>): RpcStatus | undefined {
  const [value] = error.metadata.get(STATUS_DETAILS_KEY);
  return Buffer.isBuffer(value) ? decodeRpcStatus(value) : undefined;
}

/** Decodes a google.rpc.Status, ignoring details of unknown types. Returns undefined if the bytes are invalid. */
export function decodeRpcStatus(bytes: Buffer): RpcStatus | undefined {
  try {
    const { code, message, details } = codec('Status').deserialize(bytes);
    const info = unpackDetails('ErrorInfo', details).at(-1);
    const fieldViolations = unpackDetails('BadRequest', details).flatMap((detail) => detail.field_violations);
    const delay = unpackDetails('RetryInfo', details).at(-1)?.retry_delay;
    return {
      code,
      message,
      ...(info && {
        errorInfo: { ...info, metadata: Object.fromEntries(info.metadata.map(({ key, value }) => [key, value])) },
      }),
      ...(fieldViolations.length > 0 && { fieldViolations }),
      ...(delay && { retryAfterMs: delay.seconds * 1000 + delay.nanos / 1e6 }),
    };
  } catch {
    return undefined;
  }
}

/** Replaces unpaired surrogates, which the library would write as invalid UTF-8. */
function toWellFormedText(text: string): string {
  return text.replace(/\p{Surrogate}/gu, '\ufffd');
}
