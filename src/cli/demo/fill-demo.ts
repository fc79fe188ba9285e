import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LedgerClient } from '../../client';
import { bankStatement } from './bank-statement';
import { addCredits } from './credits-data';
import { addControls, addShipments, writeMarketplaceData } from './marketplace-data';

const TIMEOUT_MS = 300_000;

interface DemoNode {
  readonly partitions: number;
  readonly placementKeys: boolean;
}

/** With several partitions, only a placement key keeps a grant with its owner. */
function allowsGrants({ partitions, placementKeys }: DemoNode): boolean {
  return partitions === 1 || placementKeys;
}

/**
 * Writes the demo data through the public API of the node at this gRPC address.
 * @returns the path of a bank statement in the folder, if the node has the projection that reconciling needs
 */
export async function fillDemo(
  address: string,
  folder: string,
  hasProjection: boolean,
  node: DemoNode,
): Promise<{ statement?: string }> {
  const client = await LedgerClient.connect({ addresses: [address], timeoutMs: TIMEOUT_MS, refusals: 'return' });
  try {
    await writeMarketplaceData(client);
    await addControls(client);
    if (allowsGrants(node)) await addCredits(client);
    await addShipments(client);
    if (!hasProjection) return {};
    // The console needs the projection, so the demo is ready only once the projection has caught up.
    await client.accounting.trialBalance('EUR', { depth: 1 });
    const statement = join(folder, 'bank-statement.csv');
    await writeFile(statement, await bankStatement(client));
    return { statement };
  } finally {
    await client.close();
  }
}
