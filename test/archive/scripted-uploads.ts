import { type ArchivedLog } from '../../src/archive/archived-log';
import { GroupUploader, type UploadSource } from '../../src/archive/group-uploader';
import { ScriptedGroup } from './archiving-node';

/** Returns a group with `count` entries. Histories with different terms have only the first entry in common. */
export function groupWith(id: number, count: number, term = 1): ScriptedGroup {
  const group = new ScriptedGroup(id);
  group.append(count - 1, { term });
  return group;
}

/** Returns an uploader without an archiver, which makes no comparison and stores no intent. */
export function uploaderOf(log: ArchivedLog, group: ScriptedGroup): GroupUploader {
  const source = {
    firstAvailableIndex: () => group.firstAvailableIndex(),
    read: (from: number) => group.storedEntries(from),
    streams: () => [],
    snapshots: group.snapshots,
    attachments: group.attachments,
  };
  return new GroupUploader(log, source as unknown as UploadSource, {
    clusterName: '',
    nodeName: 'a',
    nodeId: 'a',
    partitions: 1,
    onStored: () => undefined,
    assertPresent: async () => undefined,
    signal: new AbortController().signal,
  });
}
