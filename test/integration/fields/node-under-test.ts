import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { credentials, makeGenericClientConstructor } from '@grpc/grpc-js';
import { LedgerClient } from '../../../src/client';
import { clientDefinition } from '../../../src/proto/load';
import { ledgerOutput } from '../../cli/ledger/run-command';
import { ClusterInProcess, STEADY } from '../../support/cluster-process';
import { start } from '../../support/postgres';
import { type Fields } from './examples';

export const TIMEOUT_MS = 240_000;

export type NodeUnderTest = Awaited<ReturnType<typeof startNode>>;

/** Starts a node with a database, and returns a way to call each of its interfaces. */
export async function startNode() {
  const postgres = await start();
  const cluster = await ClusterInProcess.start({ nodes: 1, database: postgres.url, flags: STEADY });
  const address = cluster.addresses[0]!;
  const client = await LedgerClient.connect({ addresses: [address], timeoutMs: TIMEOUT_MS, refusals: 'return' });
  const Stub = makeGenericClientConstructor(
    { ...clientDefinition('ledger.v1.Ledger'), ...clientDefinition('ledger.v1.Events') },
    'Ledger',
  );
  const stub = new Stub(address, credentials.createInsecure());
  const folder = mkdtempSync(join(tmpdir(), 'fields-'));
  const command = (args: string[], stdin = '') => ledgerOutput([...args, '--addr', address], { stdin });
  return {
    client,
    command,
    import: (text: string, ...flags: string[]) =>
      command(
        ['import', '-', '--yes', '--refused', join(mkdtempSync(join(folder, 'import-')), 'refused'), ...flags],
        text,
      ),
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
      await postgres.stop();
      rmSync(folder, { recursive: true });
    },
  };
}
