import { join } from 'node:path';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { pathToFileURL } from 'node:url';
import { Rules } from '../../src/ledger/rules-versions';
import { NodesInProcess } from '../node/node-in-process';
import { eventually } from '../support/until';

const folder = mkdtempSync(join(tmpdir(), 'ledger-archive-'));
const nodes = new NodesInProcess({ 'archive-url': pathToFileURL(folder).href, 'archive-interval': '1s' });

afterAll(async () => {
  await nodes.close();
  rmSync(folder, { recursive: true, force: true });
});

function archivedSnapshots(): number[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .flatMap((path) => /snapshots\/(\d+)$/.exec(path)?.[1] ?? [])
    .map(Number);
}

test('of the snapshots that only shorten a restart, the archive gets just the first', async () => {
  await nodes.start('a', new Rules());
  const [node, client] = [nodes.node('a'), await nodes.client('a')];
  const snapshotAfterWork = async (): Promise<number> => {
    const before = node['group']!.snapshotIndex;
    await client.produce('value');
    node['replayBudget'].add(0, 5_000);
    await eventually('a snapshot', () => node['group']!.snapshotIndex > before);
    return node['group']!.snapshotIndex;
  };
  try {
    await snapshotAfterWork();
    await eventually('the first upload', () => archivedSnapshots().length > 0);
    const skipped = await snapshotAfterWork();
    await snapshotAfterWork();
    await snapshotAfterWork();
    await client.takeSnapshot();
    await eventually('the requested upload', () => archivedSnapshots().some((index) => index > skipped));
    expect(archivedSnapshots()).toHaveLength(2);
  } finally {
    await client.close();
  }
});
