import { LedgerClient } from '../../client';
import { writeMarketplaceData } from './marketplace-data';

const TIMEOUT_MS = 300_000;

/** Writes the demo data through the public API of the node at this gRPC address. */
export async function fillDemo(address: string, hasProjection: boolean): Promise<void> {
  const client = await LedgerClient.connect({ addresses: [address], timeoutMs: TIMEOUT_MS });
  try {
    await writeMarketplaceData(client);
    // The console needs the projection, so the demo is ready only once the projection has caught up.
    if (hasProjection) await client.accounting.trialBalance('EUR', { depth: 1 });
  } finally {
    await client.close();
  }
}
