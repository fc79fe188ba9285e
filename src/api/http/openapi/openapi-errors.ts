/** Adds to each OpenAPI operation the errors that the server can return before the operation's handler runs. */
import { classOfCall } from '../../../service/limits/limiter';

const ERROR = { $ref: '#/components/responses/Error' };

interface Operation {
  readonly requestBody?: object;
  readonly responses: object;
}

/** An operation's own description of a status is kept. */
export function withCommonErrors(paths: object): object {
  const described = Object.entries(paths as Record<string, Record<string, Operation>>).map(([path, operations]) => {
    const completed = Object.entries(operations).map(([method, operation]) => {
      const statuses = commonStatuses(`${method.toUpperCase()} ${path}`, operation);
      const responses = { ...Object.fromEntries(statuses.map((status) => [status, ERROR])), ...operation.responses };
      return [method, { ...operation, responses }] as const;
    });
    return [path, Object.fromEntries(completed)] as const;
  });
  return Object.fromEntries(described);
}

function commonStatuses(call: string, { requestBody }: Operation): number[] {
  const callClass = classOfCall(call);
  if (callClass === 'health') return [];
  // Every operation except the metrics endpoint refuses unknown parameters.
  const invalid = call === 'GET /metrics' ? [] : [400];
  const credentials = callClass === 'public' ? [] : [401, 503];
  return [...invalid, ...credentials, ...(requestBody ? [413] : []), 429];
}
