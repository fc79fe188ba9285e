import { join, relative, resolve } from 'node:path';
import { quarantineCoveredSegments } from '../log/repair/quarantine';
import { firstIndexOf } from '../log/segment-header';
import { type FileSystem } from '../platform/files';
import { StartupError } from '../platform/startup-error';
import { type OnFinding } from './finding';
import { auditSnapshot, listSnapshotFiles } from './snapshot-audit';
import { auditStable } from './stable-audit';

const SEGMENT_PATH = /^groups[/\\](\d+)[/\\]log[/\\]([^/\\]+)$/;

/**
 * Takes a segment and all older ones out of a stopped node's log, provided that the node can start without them.
 * @param segment an absolute path, or one within the data directory
 * @returns the new paths of the segments
 * @throws StartupError, and then has changed nothing
 */
export async function quarantineUpTo(
  files: FileSystem,
  dataDir: string,
  segment: string,
  report: OnFinding,
): Promise<string[]> {
  const path = resolve(dataDir, segment);
  const [, number = '', name = ''] = SEGMENT_PATH.exec(relative(dataDir, path)) ?? [];
  const firstIndex = firstIndexOf(name);
  if (firstIndex === undefined || !(await files.exists(path)))
    throw new StartupError(`${dataDir} has no log segment ${segment}. Write it as groups/NUMBER/log/INDEX.log`, 2);
  const group = Number(number);
  const folder = join(dataDir, 'groups', number);
  const { identity, pointer } = await auditStable(files, dataDir, group, report);
  const file = (await listSnapshotFiles(files, join(folder, 'snapshots'))).find(
    ({ index }) => index === pointer?.index,
  );
  const snapshot = file && (await auditSnapshot(files, file, { clusterId: identity?.clusterId, group }, report));
  const dir = join(folder, 'log');
  const names = await quarantineCoveredSegments({ dir, files, group }, firstIndex, snapshot?.meta.index ?? 0);
  if (names.length > 0) return names.map((newName) => join(dir, newName));
  throw new StartupError(
    `the node still needs ${segment}, because it is the newest segment or no intact snapshot covers it. Run ` +
      '"ledger snapshot NODE" while the node is running and try again, or restore from an archive or a backup',
    1,
  );
}
