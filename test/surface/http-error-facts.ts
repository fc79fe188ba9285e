/** Sends invalid requests with several errors at once to every operation, and lists which error the node reports. */
const JSON_TYPE = { 'Content-Type': 'application/json' };
/** No field accepts this value. */
const INVALID = [[true]];

interface Probe {
  readonly query?: string;
  readonly headers?: Record<string, string>;
  readonly body?: string;
}

/** @param openApiFacts the facts from which the operations and their fields are taken */
export async function httpErrorFacts(url: string, openApiFacts: readonly string[]): Promise<string[]> {
  const matches = (prefix: string, rest: RegExp) => [
    ...new Set(
      openApiFacts.flatMap((fact) => (fact.startsWith(prefix) && rest.exec(fact.slice(prefix.length))?.[1]) || []),
    ),
  ];
  const facts: string[] = [];
  for (const call of matches('', /^([A-Z]+ \/api\S+) is /)) {
    const request = `${call} request application/json`;
    const owners = [request, ...matches(request, /^: ([A-Z]\w+)$/).map((name) => `schema ${name}`)];
    const fields = owners.flatMap((owner) => matches(owner, /^\.(\w+)/));
    const parameters = matches(`${call} query `, /^(\w+)/);
    for (const [name, probe] of probes(parameters, openApiFacts.includes(`${call} request`))) {
      facts.push(`${call} with ${name}: ${await errorOf(url, call, probe)}`);
    }
    if (fields.length > 0) facts.push(`${call} with invalid fields: ${await fieldOrder(url, call, fields)}`);
  }
  return facts;
}

/** Makes all fields invalid, and leaves out one reported field after the other. */
async function fieldOrder(url: string, call: string, fields: readonly string[]): Promise<string> {
  const invalid = Object.fromEntries(fields.map((name) => [name, INVALID]));
  const errors: string[] = [];
  for (;;) {
    const error = await errorOf(url, call, { headers: JSON_TYPE, body: JSON.stringify(invalid) });
    errors.push(error);
    const field = error.split(' ')[2] ?? '';
    if (!Object.hasOwn(invalid, field)) return errors.join(', ');
    delete invalid[field];
  }
}

function* probes(parameters: string[], hasBody: boolean): Generator<[string, Probe]> {
  const body = hasBody ? '{' : undefined;
  yield ['an unknown parameter', { query: 'unknown=1', body }];
  for (const [i, first] of parameters.entries()) {
    const query = parameters.slice(i).map((name) => `${name}=%00`);
    yield [`invalid parameters from ${first} on`, { query: query.join('&'), headers: JSON_TYPE, body }];
  }
  if (!hasBody) return;
  yield ['broken JSON of another media type', { headers: { 'Content-Type': 'image/png' }, body }];
  yield ['broken JSON', { headers: JSON_TYPE, body }];
  yield ['an unknown field', { headers: JSON_TYPE, body: '{"unknown":1}' }];
}

async function errorOf(url: string, call: string, { query, headers, body }: Probe): Promise<string> {
  const [method, pattern] = call.split(' ') as [string, string];
  const path = pattern.replaceAll(/\{\w+\}/g, 'missing');
  const response = await fetch(`${url}${path}${query ? `?${query}` : ''}`, { method, headers, body });
  if (response.ok) {
    // The body may be an endless stream of events.
    await response.body?.cancel();
    return String(response.status);
  }
  const { code, message, detail = message } = (await response.json()) as Record<string, string>;
  // Many errors share a code. The field that the text begins with tells them apart.
  const field = /^"?([a-z_]+)\b/.exec(detail!)?.[1] ?? '';
  const isSent = `${query} ${body}`.includes(field);
  return `${response.status} ${code} ${isSent ? field : ''}`.trimEnd();
}
