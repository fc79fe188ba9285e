import { HttpTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';
import { fetch } from './documented-fetch';

const UUID = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11';
const PAYMENT = { from: 'Alice', to: 'Bob', amount: '5', request_id: UUID };

interface Schema {
  readonly $ref?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: boolean;
}

interface Operation {
  readonly parameters?: readonly { readonly name: string; readonly in: string; readonly schema: { type: string } }[];
  readonly requestBody?: {
    readonly content: Readonly<Record<string, { readonly schema: Schema; readonly example?: object }>>;
  };
}

interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

let port: SingleNodePort;
let server: HttpTestServer;

beforeEach(async () => {
  port = new SingleNodePort();
  port.createUsd({ autoOpen: true, noMinimum: true });
  server = await new HttpTestServer(port).listen();
});

afterEach(async () => {
  await server.close();
  expect(server.unexpectedErrors.errors).toEqual([]);
});

interface Refusal {
  readonly status: number;
  readonly code: string;
  readonly message: string;
}

async function ask(method: string, path: string, body?: object): Promise<Refusal> {
  // An event stream that is wrongly accepted would never end.
  const signal = AbortSignal.timeout(60_000);
  const init = body === undefined ? { method, signal } : { method, signal, body: JSON.stringify(body) };
  const answer = await fetch(server.url + path, init);
  const { code = '', message = '' } = (await answer.json()) as Partial<Refusal>;
  return { status: answer.status, code, message };
}

const description = async (): Promise<Document> =>
  (await (await fetch(`${server.url}/openapi.json`)).json()) as Document;

/** Replaces each parameter in a path pattern with a sample value. */
const concrete = (pattern: string): string => pattern.replaceAll(/\{[a-z_]+\}/g, UUID);

const sorted = (names: readonly string[]): string[] => [...new Set(names)].sort();

/** Extracts the list of valid names from an error message. */
const named = (message: string): string[] => sorted(/, only (.*)\.$/.exec(message)?.[1]?.split(', ') ?? []);

/** These paths accept any parameters, because some probes add their own. */
const ASKED_BY_PROBES = ['/healthz', '/readyz', '/metrics'];

test('every operation refuses undocumented parameters and lists the valid ones', async () => {
  for (const [pattern, operationsOfPath] of Object.entries((await description()).paths)) {
    if (ASKED_BY_PROBES.includes(pattern)) continue;
    for (const [method, { parameters = [], requestBody }] of Object.entries(operationsOfPath)) {
      const body = requestBody === undefined ? undefined : {};
      const refusal = await ask(method.toUpperCase(), `${concrete(pattern)}?acount=Nobody`, body);
      const where = `${method} ${pattern}`;
      expect([where, refusal]).toMatchObject([where, { status: 400, code: 'query_invalid' }]);
      expect(refusal.message).toContain('"acount"');
      const known = parameters.filter((parameter) => parameter.in === 'query').map(({ name }) => name);
      expect([where, ...named(refusal.message)]).toEqual([where, ...sorted(known)]);
    }
  }
});

test('a parameter may appear only once, unless it is documented as a list', async () => {
  let lists = 0;
  for (const [pattern, operationsOfPath] of Object.entries((await description()).paths)) {
    for (const [method, { parameters = [] }] of Object.entries(operationsOfPath)) {
      for (const { name, schema } of parameters.filter((parameter) => parameter.in === 'query')) {
        // `acount` is unknown, so the request always fails. The message shows whether the repetition was refused first.
        const { status, message } = await ask(
          method.toUpperCase(),
          `${concrete(pattern)}?${name}=1&${name}=2&acount=3`,
        );
        const isList = schema.type === 'array';
        const where = `${method} ${pattern} ${name}`;
        expect([where, status, / more than once/.test(message)]).toEqual([where, 400, !isList]);
        if (isList) lists++;
      }
    }
  }
  expect(lists).toBe(42);
});

test('every operation refuses undocumented fields and lists the valid ones', async () => {
  const { paths, components } = await description();
  let bodies = 0;
  for (const [pattern, operationsOfPath] of Object.entries(paths)) {
    for (const [method, { requestBody }] of Object.entries(operationsOfPath)) {
      const media = requestBody?.content['application/json'];
      const name = media?.schema.$ref?.split('/').at(-1);
      if (name === undefined) continue;
      const schema = components.schemas[name];
      const where = `${method} ${pattern}`;
      expect([where, schema?.additionalProperties]).toEqual([where, false]);
      const refusal = await ask(method.toUpperCase(), concrete(pattern), { ...media?.example, max_balanc: '5' });
      expect([where, refusal]).toMatchObject([where, { status: 400, code: 'field_unknown' }]);
      expect(refusal.message).toContain('"max_balanc"');
      expect([where, ...named(refusal.message)]).toEqual([where, ...sorted(Object.keys(schema?.properties ?? {}))]);
      bodies++;
    }
  }
  expect(bodies).toBeGreaterThanOrEqual(8);
});

test('an undocumented field in a transaction is refused, and the error names the member', async () => {
  const { components } = await description();
  const member = components.schemas['TransactionMember'];
  const { status, code, message } = await ask('POST', '/api/v1/transactions', {
    id: 'sale-1',
    transfers: [PAYMENT, { ...PAYMENT, request_id: 'other', kind: 'pending', timeout: 1000 }],
  });
  expect([status, code]).toEqual([400, 'field_unknown']);
  expect(message).toMatch(/^There is no field "timeout" in transfers\[1\], only /);
  expect(named(message)).toEqual(sorted(Object.keys(member?.properties ?? {})));
  expect(member?.additionalProperties).toBe(false);
  expect(port.submitted).toEqual([]);
});

test.each<[string, string, string, object | undefined]>([
  ['query_invalid', 'POST', '/api/v1/transactions?dry_run=true', { id: 'g', transfers: [PAYMENT] }],
  ['field_unknown', 'POST', '/api/v1/transactions', { id: 'g', transfers: [PAYMENT], dryRun: true }],
  ['field_unknown', 'POST', '/api/v1/transfers', { ...PAYMENT, kind: 'pending', timeout: 1000 }],
  ['field_unknown', 'POST', '/api/v1/transfers', { ...PAYMENT, ['__proto__x']: 1 }],
  ['field_unknown', 'POST', '/api/v1/accounts', { name: 'Carol', max_balanc: '5' }],
  ['field_unknown', 'PATCH', '/api/v1/accounts/Alice', { close: true }],
  ['field_unknown', 'POST', `/api/v1/transfers/${UUID}/post`, { request_id: 'p', amout: '1' }],
  ['query_invalid', 'GET', '/api/v1/records/events?acount=Nobody', undefined],
  ['query_invalid', 'GET', '/api/v1/accounts/Alice/events?at=3', undefined],
  ['query_invalid', 'GET', '/api/v1/accounts/Alice?at=3', undefined],
  ['query_invalid', 'GET', '/api/v1/cluster?node=1', undefined],
  ['query_invalid', 'GET', '/api/v1/transfers?account=Alice&account=Bob', undefined],
])('%s: %s %s %j', async (code, method, path, body) => {
  expect(await ask(method, path, body)).toMatchObject({ status: 400, code });
  expect(port.submitted).toEqual([]);
});

test('an unknown field is reported after invalid JSON, but before any other error', async () => {
  const problems = { ...PAYMENT, request_id: 'x', note: 1 };
  expect(await ask('POST', '/api/v1/transfers', { ...problems, amount: 5 })).toMatchObject({ code: 'json_invalid' });
  expect(await ask('POST', '/api/v1/transfers', problems)).toMatchObject({ code: 'field_unknown' });
});

test('a name of any length and any characters is answered', async () => {
  const names = ['x'.repeat(10_000), '\ud800', '\0', '__proto__'];
  for (const name of names) {
    const body = `{"name":"Carol",${JSON.stringify(name)}:1}`;
    const answer = await fetch(`${server.url}/api/v1/accounts`, { method: 'POST', body });
    expect([answer.status, await answer.json()]).toMatchObject([400, { code: 'field_unknown' }]);
  }
});
