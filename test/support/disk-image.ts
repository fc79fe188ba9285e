import { cpSync } from 'node:fs';
import { type Place, PlaceFiles, placeOf } from '../../src/node/copies/place';
import { NodeFiles } from '../../src/platform/node-files';

/** Makes a copied data directory look like an image of its disk, which a node cannot tell from the original. */
export async function disguiseCopy(dataDir: string, before: Partial<Place> = {}): Promise<void> {
  const files = new PlaceFiles(new NodeFiles(), dataDir);
  const record = await files.record();
  if (typeof record === 'object')
    await files.save({ ...record, place: { ...(await placeOf(dataDir)), machine: undefined, ...before } });
}

/** @param before what was different where the original ran */
export function copyAsImage(dataDir: string, target: string, before: Partial<Place> = {}): Promise<void> {
  cpSync(dataDir, target, { recursive: true });
  return disguiseCopy(target, before);
}
