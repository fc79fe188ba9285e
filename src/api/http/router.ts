/** Matches paths to routes and checks their parameters. */
import { type CallContext } from '../../service/call-context';
import { ApiError } from '../../service/errors';
import { type Lease } from '../../service/limits/lease';
import { type EventReply } from './event-stream';
import { type ANY_PARAMETERS, type QueryNames } from './query';
import { type Reply } from './reply';

export interface HttpRequest extends CallContext {
  /** Percent-decoded parts of the path, by their name in the pattern. */
  readonly params: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  /** The `Last-Event-ID` header, which an event reader sends when it reconnects. */
  readonly lastEventId?: string | undefined;
  /** The `Idempotency-Key` header, for writes that accept it; see idempotency-key.ts. */
  readonly idempotencyKey?: string | undefined;
  /** Empty if the request has no body. */
  readonly body: Buffer;
  /** Tracks the request's use of its caller's quotas. */
  readonly lease: Lease;
}

export type Handler = (request: HttpRequest) => Promise<Reply | EventReply> | Reply;

/** A handler and the query parameters it accepts. Others are refused before it is called. */
export interface Endpoint {
  readonly parameters: QueryNames | typeof ANY_PARAMETERS;
  readonly handler: Handler;
  /** Maximum number of items in a list in the body, for endpoints that allow more than the batch limit. */
  readonly maxItems?: number;
}

export function endpoint(parameters: Endpoint['parameters'], handler: Handler): Endpoint {
  return { parameters, handler };
}

/** Endpoints by method. GET also serves HEAD. */
export type Methods = Readonly<Partial<Record<'GET' | 'POST' | 'PATCH' | 'DELETE', Endpoint>>>;

interface Route {
  readonly pattern: string;
  readonly segments: readonly string[];
  readonly methods: Methods;
}

export interface Match {
  /** Method and pattern: `GET /api/v1/accounts/{name}`. */
  readonly call: string;
  readonly endpoint: Endpoint;
  readonly params: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
}

export class Router {
  private readonly routes: readonly Route[];

  /** @param patterns the endpoints by path pattern, such as `/api/v1/accounts/{name}` */
  constructor(patterns: Readonly<Record<string, Methods>>) {
    this.routes = Object.entries(patterns).map(([pattern, methods]) => ({
      pattern,
      segments: pattern.split('/'),
      methods,
    }));
  }

  /** Throws 404 for an unknown path, 405 with the allowed methods, or 400 for a path that cannot be decoded. */
  match(method: string, url: string): Match {
    const queryStart = url.indexOf('?');
    const path = queryStart < 0 ? url : url.slice(0, queryStart);
    const query = new URLSearchParams(queryStart < 0 ? '' : url.slice(queryStart + 1));
    const segments = path.split('/');
    for (const route of this.routes) {
      if (!matchesPattern(route.segments, segments)) continue;
      const verb = method === 'HEAD' ? 'GET' : method;
      const found = route.methods[verb as keyof Methods];
      if (found === undefined) throw new MethodNotAllowed(allowedMethods(route.methods));
      const call = `${verb} ${route.pattern}`;
      return { call, endpoint: found, params: paramsOf(route.segments, segments), query };
    }
    throw new ApiError('NOT_FOUND', 'There is nothing at this path; /openapi.json lists the endpoints.');
  }
}

export class MethodNotAllowed extends ApiError {
  constructor(readonly allow: string) {
    const message = `This path takes ${allow}, not the method of the request.`;
    super('METHOD_NOT_ALLOWED', message, { httpStatus: 405 });
  }
}

function allowedMethods(methods: Methods): string {
  return ['GET', 'HEAD', 'POST', 'PATCH', 'DELETE']
    .filter((name) => methods[(name === 'HEAD' ? 'GET' : name) as keyof Methods] !== undefined)
    .join(', ');
}

function matchesPattern(pattern: readonly string[], segments: readonly string[]): boolean {
  return (
    pattern.length === segments.length &&
    pattern.every((part, i) => (part.startsWith('{') ? segments[i] !== '' : part === segments[i]))
  );
}

function paramsOf(pattern: readonly string[], segments: readonly string[]): Record<string, string> {
  const params: Record<string, string> = {};
  pattern.forEach((part, i) => {
    if (part.startsWith('{')) params[part.slice(1, -1)] = percentDecoded(segments[i]!);
  });
  return params;
}

function percentDecoded(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    const message = 'The path has a percent-encoding that is not valid UTF-8.';
    throw new ApiError('PATH_INVALID', message);
  }
}
