import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LedgerClient, LedgerError, type Refusals } from '../client';
import { InThreadRunMaker } from '../row-store/run-maker';
import { LedgerNode, type ProgramParts } from '../node/ledger-node';
import type { EventLog } from '../platform/environment';
import { nodeConfigOf, type EmbeddedOptions } from './embedded-config';

/** A running ledger. Stop it when you are done: until then it keeps the process alive. */
export interface EmbeddedLedger<R extends Refusals = 'reject'> {
  /** A connected client. `stop` closes it. */
  readonly client: LedgerClient<R>;
  /** The gRPC address, for additional clients and for `ledger --addr`. */
  readonly address: string;
  /** The base URL for browsers and HTTP clients, such as `http://127.0.0.1:8000`; undefined without `httpPort`. */
  readonly url: string | undefined;
  /** Finishes calls in progress and closes everything. Further calls return the same promise. */
  stop(): Promise<void>;
}

/**
 * Maximum total file size of an in-memory ledger. Beyond this size, writes are refused as they would be on a full disk.
 */
const IN_MEMORY_DISK_BYTES = 1024 * 1024 * 1024;

/**
 * Timeout for the embedded Postgres to start. Its first start takes a few seconds, and much longer on a busy machine.
 */
const SQL_START_TIMEOUT_MS = 180_000;
const SQL_POLL_MS = 50;

const SILENT_LOG: EventLog = { debug: noop, info: noop, warn: noop, error: noop };

function noop(): void {
  // Without the `log` option, messages are discarded.
}

/**
 * Starts a ledger in this process. It is a single-node cluster with the ledger `USD`, and listens on 127.0.0.1 only.
 * With the embedded database, it resolves once SQL queries work. If an option or the folder cannot be used, it rejects
 * with an error that says what to do.
 *
 * @example
 * const ledger = await startLedger({ dataDir: 'ledger-data' });
 * await ledger.client.openAccounts([{ name: 'Alice', ledger: 'USD' }]);
 * await ledger.stop();
 */
export async function startLedger<R extends Refusals = 'reject'>(
  options: EmbeddedOptions<R> = {},
): Promise<EmbeddedLedger<NoInfer<R>>> {
  const { inMemory = false, refusals } = options;
  // For an in-memory ledger, only an embedded Postgres uses this folder.
  const dataDir = options.dataDir ?? join(tmpdir(), `ledger-embedded-${randomUUID()}`);
  const config = nodeConfigOf(options, dataDir);
  const parts: ProgramParts = {
    alone: true,
    ...(inMemory && { memoryBytes: IN_MEMORY_DISK_BYTES, ids: { maker: (folder) => new InThreadRunMaker(folder) } }),
  };
  const closeNode = async (): Promise<void> => {
    await node.stop();
    if (inMemory) await rm(dataDir, { recursive: true, force: true });
  };
  const onFatalError = (error: unknown): void => {
    void closeNode().then(() => reportFailure(error, options.onFailure));
  };
  const node = new LedgerNode(config, options.log ?? SILENT_LOG, onFatalError, parts);
  let client: LedgerClient<R> | undefined;
  try {
    await node.start();
    client = await LedgerClient.connect<R>({ addresses: [node.addresses.rpc], ...(refusals && { refusals }) });
    if (config.database.kind === 'embedded') await waitForSql(client);
  } catch (error) {
    await client?.close();
    await closeNode();
    throw error;
  }
  let stopping: Promise<void> | undefined;
  return {
    client,
    address: node.addresses.rpc,
    url: node.addresses.http === undefined ? undefined : `http://${node.addresses.http}`,
    stop: () => (stopping ??= client.close().then(closeNode)),
  };
}

/** Waits until SQL queries work. A paused projection does not block startup, because it may still serve its rows. */
async function waitForSql(client: LedgerClient<Refusals>): Promise<void> {
  const deadline = performance.now() + SQL_START_TIMEOUT_MS;
  for (;;) {
    const [server] = await client.status();
    const state = server?.status?.projection ?? 'starting';
    if (state === 'running' || (state.startsWith('paused') && (await isSqlAvailable(client)))) return;
    if (performance.now() > deadline) {
      throw new Error(`startLedger: the embedded Postgres did not start within ${SQL_START_TIMEOUT_MS} ms (${state}).`);
    }
    await sleep(SQL_POLL_MS);
  }
}

async function isSqlAvailable(client: LedgerClient<Refusals>): Promise<boolean> {
  try {
    await client.sql('SELECT 1', { consistency: 'stale' });
    return true;
  } catch (error) {
    if (error instanceof LedgerError && error.code === 'UNAVAILABLE') return false;
    throw error;
  }
}

function reportFailure(error: unknown, onFailure: EmbeddedOptions['onFailure']): void {
  if (onFailure) onFailure(error);
  // Throw outside of any promise, so that the error becomes an uncaught exception.
  else
    setImmediate(() => {
      throw error;
    });
}
