/** Finds the route of a request. */
import { ApiError } from '../../service/errors';
import { parseQuery } from './query';
import { type Route } from './route';

/** The routes that share a path pattern, by method. */
type RoutesByMethod = Map<string, Route>;

export interface Match {
  readonly route: Route;
  readonly params: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
}

export class Router {
  private readonly exact = new Map<string, RoutesByMethod>();
  private readonly patterns: (readonly [segments: readonly string[], RoutesByMethod])[] = [];

  constructor(routes: readonly Route[]) {
    for (const path of new Set(routes.map((route) => route.path))) {
      const methods = new Map(routes.filter((route) => route.path === path).map((route) => [route.method, route]));
      if (path.includes('{')) this.patterns.push([path.split('/'), methods]);
      else this.exact.set(path, methods);
    }
  }

  /**
   * Finds the route for a method and URL. Throws 404 for an unknown path, 405 with the allowed methods, or 400 for a
   * path that cannot be decoded.
   */
  match(method: string, url: string): Match {
    const queryStart = url.indexOf('?');
    const path = queryStart < 0 ? url : url.slice(0, queryStart);
    const query = parseQuery(queryStart < 0 ? '' : url.slice(queryStart + 1));
    const exact = this.exact.get(path);
    if (exact) return { route: routeOf(exact, method), params: {}, query };
    const segments = path.split('/');
    for (const [pattern, methods] of this.patterns) {
      if (matchesPattern(pattern, segments)) {
        return { route: routeOf(methods, method), params: paramsOf(pattern, segments), query };
      }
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

function routeOf(methods: RoutesByMethod, method: string): Route {
  const find = (name: string): Route | undefined => methods.get(name === 'HEAD' ? 'GET' : name);
  const route = find(method);
  if (route) return route;
  throw new MethodNotAllowed(['GET', 'HEAD', 'POST', 'PATCH', 'DELETE'].filter(find).join(', '));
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
