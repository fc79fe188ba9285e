import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { credentials, makeGenericClientConstructor } from '@grpc/grpc-js';
import { LedgerClient } from '../../../src/client';
import { clientDefinition } from '../../../src/proto/load';
import { ledger } from '../../cli/ledger/run-command';
import { ClusterProcess, STEADY } from '../../support/cluster-process';
import { type Fields } from './examples';

/** It allows for a busy machine that first has to create an embedded database. */
export const TIMEOUT_MS = 240_000;

export type NodeUnderTest = Awaited<ReturnType<typeof startNode>>;

/** Starts a node with a database, and returns a way to call each of its interfaces. */
export async function startNode() {
  const cluster = await ClusterProcess.start({ nodes: 1, databases: ['embedded'], flags: STEADY });
  const address = cluster.addresses[0]!;
  const client = await LedgerClient.connect({ addresses: [address], timeoutMs: TIMEOUT_MS });
  const Stub = makeGenericClientConstructor(
    { ...clientDefinition('ledger.v1.Ledger'), ...clientDefinition('ledger.v1.Events') },
    'Ledger',
  );
  const stub = new Stub(address, credentials.createInsecure());
  const folder = mkdtempSync(join(tmpdir(), 'fields-'));
  const command = async (args: string[], stdin = ''): Promise<string> => {
    const result = await ledger([...args, '--addr', address], { stdin });
    if (result.exitCode !== 0) throw new Error(`ledger ${args.join(' ')} failed: ${result.stdout}${result.stderr}`);
    return result.stdout;
  };
  return {
    client,
    command,
    import: (text: string, ...flags: string[]) =>
      command(['import', '-', '--refused', join(mkdtempSync(join(folder, 'import-')), 'refused'), ...flags], text),
    grpc: (method: string, request: Fields): Promise<Fields> => promisify(stub[method]!).call(stub, request),
    async http(method: string, path: string, body?: Fields): Promise<Fields> {
      const response = await fetch(`http://${cluster.nodes[0]!.addresses.http}/api/v1/${path}`, {
        method,
        ...(body && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }),
      });
      if (!response.ok) throw new Error(`${method} ${path} failed: ${await response.text()}`);
      return (await response.json()) as Fields;
    },
    async close(): Promise<void> {
      stub.close();
      await client.close();
      await cluster.close();
      rmSync(folder, { recursive: true });
    },
  };
}
