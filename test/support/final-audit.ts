/** The audit in the tear-down of every harness. docs/internals/tests.md says what it checks under which conditions. */
import type { ChildProcess } from 'node:child_process';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Audit } from '../../src/audit/audit';
import { NodeError } from '../../src/errors/node-error';
import type { LedgerNode } from '../../src/node/ledger-node';
import type { Ledger } from '../../src/partitions/ledger';
import { auditLedger } from './audit-ledger';
import { auditNode, type Findings } from './audit-node.cjs';
import { AUDIT_SIGNAL, auditFiles, auditVariables } from './audit-requests.cjs';
import { until } from './until';

// Jest's environment has done this already, but the programs in scripts/ use the same harnesses.
Object.assign(process.env, auditVariables(process.env['NODE_OPTIONS']));

/** A node in another process, whose `pid` is undefined once it has ended; a node in this one; or a bare ledger. */
export type Audited = { readonly name: string } & (
  | { readonly pid: number | undefined }
  | { audit(): Promise<Findings> }
  | { readonly node: LedgerNode }
  | { readonly ledger: Ledger }
);

/** jest-environment.cjs fails the current test, or else the file, with these errors. Undefined outside jest. */
export const lateFailures = Reflect.get(globalThis, 'lateFailures') as Error[] | undefined;

/**
 * Audits the nodes, and then ends them with `close` whatever the result. Under jest, a difference fails the test without
 * a rejection, which would hide the test's own error and skip the rest of its tear-down, such as stopping Postgres.
 * Outside jest, the promise rejects.
 */
export async function auditAndClose<T>(nodes: Iterable<Audited>, close: () => Promise<T>): Promise<T> {
  const failure = await failureOf(nodes);
  if (failure) lateFailures?.push(failure);
  const result = await close();
  if (failure && !lateFailures) throw failure;
  return result;
}

/** Audits the nodes, and then kills them. */
export async function auditAndKill(nodes: readonly (Audited & { discard(): Promise<void> })[]): Promise<void> {
  await auditAndClose(nodes, () => Promise.all(nodes.map((node) => node.discard())));
}

/** Never rejects. An audit that throws or hangs is a failure too. */
async function failureOf(nodes: Iterable<Audited>): Promise<Error | undefined> {
  const problemsOf = async (node: Audited): Promise<string[]> => {
    try {
      const { differences, unchecked } = await findingsOf(node);
      if (process.env['LEDGER_TEST_SHOW_AUDIT'])
        process.stderr.write(`The audit of ${node.name} leaves out ${unchecked.join(' ') || 'nothing.'}\n`);
      return differences.map((difference) => `${node.name}: ${difference}`);
    } catch (error) {
      return [`${node.name}: The audit has thrown ${(error as Error).stack}`];
    }
  };
  const problems = (await Promise.all(Array.from(nodes, problemsOf))).flat();
  if (problems.length === 0) return undefined;
  return new Error(`The final audit fails. If that is intended, set hasBrokenBooks.\n${problems.join('\n')}`);
}

async function findingsOf(audited: Audited): Promise<Findings> {
  if ('audit' in audited) return audited.audit();
  if ('node' in audited) return auditNode(audited.node, { Audit, NodeError });
  if ('pid' in audited) return askProcess(audited);
  // A single replica has nothing to catch up with, and its barrier may still have a test's hook.
  const { differences, unchecked } = await auditLedger(audited.ledger, { isFull: false, pause: async () => undefined });
  return { differences: differences.map(({ cause, message }) => `${cause}: ${message}`), unchecked: [...unchecked] };
}

export async function askProcess(node: { readonly pid: number | undefined }): Promise<Findings> {
  const ended = { differences: [], unchecked: ['everything: The node is not running.'] };
  const { pid } = node;
  if (pid === undefined) return ended;
  const files = auditFiles(pid);
  const isOver = (): boolean => {
    if (node.pid !== pid || existsSync(files.answer)) return true;
    // The test may have left the node suspended.
    return existsSync(files.request) && !(signal(pid, 'SIGCONT') && signal(pid, AUDIT_SIGNAL));
  };
  try {
    rmSync(files.answer, { force: true });
    writeFileSync(files.request, '');
    await until(
      'the audit of a node',
      isOver,
      () => 'It hangs, or it was started without --rpc-addr or auditVariables().',
    );
    return existsSync(files.answer) ? (JSON.parse(readFileSync(files.answer, 'utf8')) as Findings) : ended;
  } finally {
    for (const path of Object.values(files)) rmSync(path, { force: true });
  }
}

/** Returns false if the process has ended, which can be a moment before its `exit` event. */
function signal(pid: number, name: NodeJS.Signals): boolean {
  try {
    return process.kill(pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
    throw error;
  }
}

/** Describes a node that a test has spawned itself. */
export function auditedChild(name: string, child: ChildProcess): Audited {
  return {
    name,
    get pid() {
      return child.exitCode === null && child.signalCode === null ? child.pid : undefined;
    },
  };
}
