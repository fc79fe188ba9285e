import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Rounds } from '../load/alternating-runs';
import { measureRefill } from './refill';
import { measureRestores } from './restore-growth';
import { measureUploadCost } from './upload-cost';

interface ArchiveOptions extends Rounds {
  /** The archive whose cost is measured. By default, a temporary folder. */
  readonly url: string | undefined;
  /** Size of the smallest history that is restored. 0 skips the restores. */
  readonly transfers: number;
  /** The number of log objects from which a projection is filled. 0 skips that. */
  readonly objects: number;
  readonly onStep: (name: string) => void;
}

export async function measureArchive(options: ArchiveOptions): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'ledger-bench-archive-'));
  try {
    const lines: string[] = [];
    if (options.rounds > 0) {
      options.onStep('with and without an archive, in alternating rounds');
      lines.push(...(await measureUploadCost(options.url ?? folder, options)));
    }
    if (options.transfers > 0) lines.push(...(await measureRestores(folder, options)));
    if (options.objects > 0) lines.push(...(await measureRefill(folder, options)));
    return lines.join('\n');
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
