import { join, relative, sep } from 'node:path';
import type { DamagedFile } from '../../log/repair/file-repairs';
import { firstIndexOf } from '../../log/segment-header';
import type { Finding } from './finding';

const REPAIR_ADVICE =
  'The node repairs the file as soon as a member or the archive provides a good copy. Start all members, delete nothing, and check the disk. If this lasts, see docs/recovery.md.';
const DATABASE_ADVICE =
  'Check the disk, and restart this node with --start-join-addrs while the other nodes keep running. It then rejoins under its name.';

/** Names files relative to the data directory, because any authenticated caller may read the messages. */
export function* checkFiles(dataDir: string, damaged: readonly DamagedFile[]): Iterable<Finding> {
  for (const { file, problem } of damaged) {
    const parts = relative(dataDir, file).split(sep);
    const details = problem.replaceAll(join(dataDir, 'groups'), 'groups');
    yield {
      cause: firstIndexOf(parts.at(-1) ?? '') === undefined ? 'file_damaged' : 'log_damaged',
      message: problem.includes(file) ? details : `${join(...parts)} is damaged. ${details}`,
      advice: parts[0] === 'stable' ? DATABASE_ADVICE : REPAIR_ADVICE,
    };
  }
}
