import { LedgerClient } from '../../src/client';
import { DevNode } from '../support/dev-node';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { EXAMPLE_TIMEOUT_MS } from './example-runners';

/**
 * Gives the tests of a file one Postgres server, and returns a function that creates a database in it. The embedded
 * Postgres has a low priority, so it can take minutes to start beside other tests.
 */
export function useDatabases(): () => Promise<string> {
  let postgres: TestPostgres;
  beforeAll(async () => {
    postgres = await startPostgres({ migrated: true });
  });
  afterAll(() => postgres.stop());
  return () => postgres.createDatabase();
}

/** Starts the node that the manual's programs assume, and waits for its history. */
export async function startReaderNode(database: string, flags: readonly string[] = []): Promise<DevNode> {
  const node = await DevNode.start({ hasDatabase: true, flags: [`--database-url=${database}`, ...flags] });
  // On a busy machine, the projection takes longer to start than the examples wait.
  const client = await LedgerClient.connect({ addresses: [node.rpc], timeoutMs: EXAMPLE_TIMEOUT_MS });
  await client.accounting.trialBalance('USD').finally(() => client.close());
  return node;
}
