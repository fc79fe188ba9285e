import { join } from 'node:path';
import { Rules } from '../../../src/ledger/rules-versions';
import { DirectorySource } from '../../../src/offline/directory-source';
import { dumpLog } from '../../../src/offline/dump';
import type { Finding } from '../../../src/offline/finding';
import { restore, type RestoreResult } from '../../../src/offline/restore';
import { verifyDirectory } from '../../../src/offline/verify';
import { NodeFiles } from '../../../src/platform/node-files';
import { BackupReader, writeBackup, type BackupSource } from '../../../src/raft/backup';
import { NodesInProcess } from '../node-in-process';
import { changeCatalog, portOf, produce, valuesIn } from './streams';
import { eventually } from '../../support/until';

const RECORDS = 50;

describe('a backup of a node with streams', () => {
  const nodes = new NodesInProcess();
  const files = new NodeFiles();
  const quiet = { files, onProgress: () => undefined, expectedBytes: 0 };
  const partitions = (name: string, of = nodes) =>
    portOf(of.node(name)).ledger.reader.catalog.stream('orders')?.partitions ?? [];
  let online: Buffer;

  beforeAll(async () => {
    await nodes.start('a', new Rules());
    await nodes.untilAll('the newest rules', ({ rulesVersion }) => rulesVersion >= 3);
    const port = portOf(nodes.node('a'));
    for (const name of ['gone', 'orders']) await changeCatalog(port, { kind: 'create_stream', name, partitions: 2 });
    for (const { group } of partitions('a')) {
      for (let i = 0; i < RECORDS; i++) await produce(port.streams.group(group), `${group}: ${i}`);
    }
    await changeCatalog(port, { kind: 'delete_stream', name: 'gone' });
    const backup = await port.cluster.backup(60_000);
    const pieces: Buffer[] = [];
    for await (const piece of backup?.bytes ?? []) pieces.push(piece);
    await backup?.close();
    online = Buffer.concat(pieces);
    await nodes.stop('a');
  }, 300_000);
  afterAll(() => nodes.close(), 300_000);

  /** Starts a node on a restored directory, and checks that it has all data and accepts new writes. */
  async function expectCompleteRestore(source: BackupSource): Promise<RestoreResult> {
    const others = new NodesInProcess();
    try {
      const restored = await restore({ ...quiet, source, dataDir: join(others.folder, 'r'), nodeName: 'r' });
      await others.start('r', new Rules());
      const port = portOf(others.node('r'));
      expect(partitions('r', others)).toHaveLength(2);
      for (const { group } of partitions('r', others)) {
        const values = await eventually(`group ${group}`, () => valuesIn(port.streams.group(group)));
        expect(values).toEqual(Array.from({ length: RECORDS }, (_, i) => `${group}: ${i}`));
        expect(await produce(port.streams.group(group), 'more')).toBe(RECORDS);
      }
      return restored;
    } finally {
      await others.close();
    }
  }

  test('of the running node has all groups, and is restored with them', async () => {
    const { verified } = await expectCompleteRestore(await BackupReader.open(oneByOne(online)));
    expect(verified.groups?.map(({ records }) => records)).toEqual([RECORDS, RECORDS]);
    expect(verified.elsewhere).toBeUndefined();
  }, 300_000);

  test('of the stopped node also has all groups', async () => {
    const source = await DirectorySource.open(files, join(nodes.folder, 'a'), () => undefined);
    await expectCompleteRestore(await BackupReader.open(writeBackup(source)));
  }, 300_000);

  test('that is cut off between two groups says which groups are lost', async () => {
    const source = await BackupReader.open(oneByOne(online));
    const first: BackupSource = {
      header: source.header,
      snapshot: () => source.snapshot(),
      entries: () => source.entries(),
    };
    const others = new NodesInProcess();
    try {
      const { verified } = await restore({ ...quiet, source: first, dataDir: join(others.folder, 'r'), nodeName: 'r' });
      expect(verified.elsewhere).toEqual(partitionsInBackup);
    } finally {
      await others.close();
    }
  }, 300_000);
  const partitionsInBackup = [65_538, 65_539];

  test('is not needed to check and print the groups of a stopped node', async () => {
    const dataDir = join(nodes.folder, 'a');
    const findings: Finding[] = [];
    const report = await verifyDirectory({ ...quiet, dataDir, onFinding: (finding) => findings.push(finding) });
    expect([report.clean, findings]).toEqual([true, []]);
    expect(report.groups).toMatchObject(partitionsInBackup.map((group) => ({ group, records: RECORDS })));
    const values: string[] = [];
    for await (const item of dumpLog({ dataDir, files, from: RECORDS - 2, group: 65_539 })) {
      if (item.kind === 'record') values.push(item.value.toString());
    }
    expect(values).toEqual(['65539: 48', '65539: 49']);
  }, 300_000);
});

async function* oneByOne(bytes: Buffer): AsyncGenerator<Buffer, void, undefined> {
  for (let at = 0; at < bytes.length; at += 100_000) yield bytes.subarray(at, at + 100_000);
}
