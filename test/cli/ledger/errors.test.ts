import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ClientReason } from '../../../src/client';
import { explain, explainedNames } from '../../../src/cli/ledger/errors/explain';
import { VALIDATION_ERRORS } from '../../../src/ledger/commands/result-codes';
import { ledger } from './run-command';

const SOURCES = resolve(__dirname, '../../../src');
/**
 * Patterns that find error reasons in the source: after the canonical code of an error, or after the field name of an
 * invalid request.
 */
const REASON_PATTERNS = [
  /new (?:NodeError|Fault)\(\s*'[A-Z_]+',\s*'([A-Z_]+)'/g,
  /\binvalid\(\s*(?:'[^']*'|[\w.]+),\s*'([A-Z_]+)'/g,
  /\bnotFound\(\s*'([A-Z_]+)'/g,
  // Reasons from the client and the CLI: after a canonical code, on their own, or as a row's result or a response's
  // code.
  /new LedgerError\(\s*'[A-Z_]+',\s*'([A-Z_]+)'/g,
  /new CommandRefusedError\(\s*'([a-z_]+)'/g,
  /\b(?:result|code): '([a-z_]+)'/g,
];
/** Matches that are not results or reasons: zod's own error code, a field named `code`, and metric labels. */
const FALSE_MATCHES: ReadonlySet<string> = new Set(['custom', 'code', 'done', 'failed']);

function reasonsIn(folder: string): Set<string> {
  const found = new Set<string>();
  for (const entry of readdirSync(join(SOURCES, folder), { recursive: true, withFileTypes: true })) {
    if (!entry.isFile() || !entry.name.endsWith('.ts')) continue;
    const source = readFileSync(join(entry.parentPath, entry.name), 'utf8');
    for (const pattern of REASON_PATTERNS)
      for (const [, reason] of source.matchAll(pattern)) if (!FALSE_MATCHES.has(reason!)) found.add(reason!);
  }
  return found;
}

describe('ledger errors', () => {
  test('explains every reason that the node and its APIs return', () => {
    const reasons = new Set([...reasonsIn('api'), ...reasonsIn('group'), ...reasonsIn('node')]);
    expect(reasons.size).toBeGreaterThan(20);
    expect([...reasons].filter((reason) => explain(reason) === undefined)).toEqual([]);
  });

  test('explains every reason that the command and the client add', () => {
    const own = [...reasonsIn('cli'), ...reasonsIn('client'), 'malformed_row'];
    expect(own).toEqual(expect.arrayContaining(['rows_refused', 'interrupted', 'MALFORMED_ANSWER']));
    expect(reasonsIn('api')).toContain('http_invalid');
    expect(own.filter((reason) => explain(reason) === undefined)).toEqual([]);
  });

  // grpc-js produces these codes itself, without any ledger server involved (see its HTTP status mapping).
  test.each(['RESOURCE_EXHAUSTED', 'UNAUTHENTICATED', 'PERMISSION_DENIED', 'UNIMPLEMENTED'])(
    'explains the transport-only status %s',
    (code) => expect(explain(code)).toMatchObject({ grpc: code, burnsId: undefined }),
  );

  test('omits the gRPC code for reasons that no call returns', async () => {
    const { stdout } = await ledger(['errors', 'rows_refused']);
    expect(stdout).toMatch(/gRPC +-\n/);
    const [found] = (await ledger(['errors', 'http_invalid', '--output', 'json'])).json();
    expect(found).toMatchObject({ name: 'http_invalid', grpc: null, http: null, burnsId: null });
  });

  test('explains every client error and every validation error', () => {
    const names = [
      ...Object.values(ClientReason).filter((name) => name !== 'INVALID_ARGUMENT'),
      ...Object.keys(VALIDATION_ERRORS),
    ];
    expect(names.filter((name) => explain(name) === undefined)).toEqual([]);
  });

  test('says what it means, whether the id is spent, and what to do', async () => {
    const { exitCode, stdout } = await ledger(['errors', 'INSUFFICIENT_FUNDS']);
    expect(exitCode).toBe(0);
    expect(stdout).toMatch(/name +insufficient_funds\n/);
    expect(stdout).toMatch(/burns the id +yes\n/);
    expect(stdout).toMatch(/gRPC +FAILED_PRECONDITION\n/);
    expect(stdout).toMatch(/do +This id is spent/);
  });

  test('warns that a new id can pay again after a retry that differed', () => {
    expect(explain('exists_with_different_effective_time')?.advice).toMatch(/^Look it up first\..*would pay again/);
  });

  test('prints JSON on request', async () => {
    const [found] = (await ledger(['errors', 'outcome_unknown', '--output', 'json'])).json();
    expect(found).toMatchObject({ name: 'outcome_unknown', grpc: 'UNAVAILABLE', http: null, burnsId: null });
  });

  test('lists all of them, each once', async () => {
    const [list] = (await ledger(['--output', 'json', 'errors'])).json();
    const names = (list!['errors'] as { name: string }[]).map((one) => one.name);
    expect(names).toEqual(explainedNames());
    expect(new Set(names).size).toBe(names.length);
    expect(names).toEqual(expect.arrayContaining(['ok', 'overflow', 'id_invalid', 'no_leader']));
  });
});
