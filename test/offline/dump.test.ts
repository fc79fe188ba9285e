/** The commands that inspect and mend the log of a stopped node. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { BATCH_MAGIC, readHeader } from '../../src/log/batch';
import { NodeFiles } from '../../src/platform/node-files';
import { type DumpedEntry, type DumpedRecord, type DumpItem, dumpLog } from '../../src/offline/dump';
import { decodeLedgerRecord } from '../../src/client';
import { withNode } from '../archive/restored-node';
import { runCommand } from '../cli/node-command';
import { runOffline } from './run-offline';
import { fingerprint } from './small-directory';
import { filesBelow, flipBit, readAt, WrittenDirectory } from './written-directory';

let written: WrittenDirectory;

beforeAll(async () => {
  written = await WrittenDirectory.make();
}, 240_000);

afterAll(() => written?.remove());

async function dump(dataDir: string, from = 0): Promise<DumpItem[]> {
  const items = [];
  for await (const item of dumpLog({ dataDir, from, files: new NodeFiles() })) items.push(item);
  return items;
}

const entries = (items: readonly DumpItem[]): DumpedEntry[] => items.filter((item) => item.kind === 'entry');
const records = (items: readonly DumpItem[]): DumpedRecord[] =>
  items.filter((item) => item.kind === 'record').filter(({ offset }) => offset !== undefined);

describe('dump', () => {
  test('prints every entry and record once, in order, with its outcome', async () => {
    const items = await dump(written.dataDir);
    expect(entries(items).map(({ header }) => header.index)).toEqual(entries(items).map((_, i) => i + 1));
    expect(records(items).map(({ offset }) => offset)).toEqual(Array.from({ length: 2 + 60 * 21 }, (_, i) => i));
    expect(records(items)[5]).toMatchObject({ type: 0 });
    expect(records(items)[5]!.value.toString()).toMatch(/^0-3 0-3 /);
    const transfer = decodeLedgerRecord(records(items)[22]!.value);
    expect(transfer).toMatchObject({
      command: 'transfer',
      fields: { debit_account: 'funding', credit_account: 'Alice', amount: '1' },
      outcome: { result: 'ok', amount_moved: '1.00', ledger: 'USD', offset: '22' },
    });
    // Earlier releases print the same text for this record, so a newer field appears only if it is set.
    expect(Object.keys(transfer.fields).join(' ')).toBe(
      'id text_id debit_account credit_account debit_handle credit_handle amount amount_minor ledger code user_data metadata flags',
    );
    const configurations = entries(items).flatMap(({ configuration }) => configuration ?? []);
    expect(configurations.every(({ voters }) => voters.length === 1)).toBe(true);
  });

  test('prints the correct position of each entry', async () => {
    for (const { header, file, position } of entries(await dump(written.dataDir))) {
      const bytes = readAt(file, position, 160);
      expect(bytes.readUInt32LE(0)).toBe(BATCH_MAGIC);
      expect(readHeader(bytes).index).toBe(header.index);
    }
  });

  test('begins at any offset', async () => {
    for (const from of [1, 700, 1261]) {
      const [first, ...others] = records(await dump(written.dataDir, from));
      expect(first!.offset).toBe(from);
      expect(others).toHaveLength(1261 - from);
    }
    // The ledger's code is known even though the record that created the ledger is not read.
    const [last] = records(await dump(written.dataDir, 1261));
    expect(decodeLedgerRecord(last!.value).outcome).toMatchObject({ ledger: 'USD' });
  });

  test('reports and skips damaged entries', async () => {
    const dataDir = written.copy();
    const whole = entries(await dump(dataDir));
    const { file, position, header } = whole.slice(20).find((entry) => entry.header.length > 1_000)!;
    flipBit(file, position + 200);
    const items = await dump(dataDir);
    expect(entries(items).map((entry) => entry.header.index)).toEqual(
      whole.map((entry) => entry.header.index).filter((index) => index !== header.index),
    );
    expect(items.filter((item) => item.kind === 'damage')).toMatchObject([
      { file, position, fromIndex: header.index, toIndex: header.index },
    ]);
  });
});

test('reports a damaged outcome instead of printing it', async () => {
  const dataDir = written.copy();
  const [first] = entries(await dump(dataDir));
  flipBit(`${first!.file}.outcomes`, 22 * 64 + 33);
  const items = await dump(dataDir);
  expect(items.filter((item) => item.kind === 'damage')).toMatchObject([
    { file: `${first!.file}.outcomes`, position: 22 * 64 },
  ]);
  const { command, outcome } = decodeLedgerRecord(records(items)[22]!.value);
  expect([command, outcome]).toEqual(['transfer', undefined]);
});

describe('the commands', () => {
  test('verify exits 0 if the directory is intact, 1 if it is damaged and 2 if there is nothing to check', async () => {
    const clean = await runOffline(['verify', '--data-dir', written.dataDir]);
    expect(clean).toMatchObject({ code: 0, stderr: '' });
    expect(clean.stdout).toMatch(/\nclean\n$/);
    const dataDir = written.copy();
    const log = join(dataDir, 'groups', '0', 'log');
    const segment = join(log, readdirSync(log)[0]!);
    flipBit(segment, 700);
    const damaged = await runCommand(['verify', '--data-dir', dataDir, '--json']);
    expect(damaged.code).toBe(1);
    const documents = damaged.stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(documents[0]).toMatchObject({ type: 'damage', file: segment });
    expect(documents.at(-1)).toMatchObject({ type: 'summary', clean: false });
    for (const args of [['verify'], ['verify', '--data-dir', join(dataDir, 'nothing')], ['dump', '--data-dir', log]]) {
      const { code, stdout, stderr } = await runOffline(args);
      expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
      expect(stderr).toMatch(/^ledger-node: [^\n]{10,}\n$/);
    }
  });

  test('dump prints one line or one JSON document for each entry', async () => {
    const text = await runCommand(['dump', '--data-dir', written.dataDir, '--from', '1261']);
    expect(text).toMatchObject({ code: 0, stderr: '' });
    expect(text.stdout).toMatch(
      /1261 {2}transfer id="[^"]+" debit_account="funding" .* result="ok" amount_moved="1.00"/,
    );
    const json = await runOffline(['dump', '--data-dir', written.dataDir, '--from', '1261', '--json']);
    const documents = json.stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(documents.map(({ type }) => type)).toEqual(['segment', 'entry', 'record']);
    expect(documents[2]).toMatchObject({ offset: 1261, recordType: 1, record: { outcome: { result: 'ok' } } });
    expect((await runOffline(['dump', '--data-dir', written.dataDir, '--from', 'here'])).code).toBe(2);
  });
});

describe('quarantine', () => {
  let segments: string[];
  beforeAll(() => {
    segments = filesBelow(written.dataDir).filter((name) => /^groups.*\.log$/.test(name));
  });

  const quarantine = (dataDir: string, segment: string) =>
    runOffline(['quarantine', '--data-dir', dataDir, '--segment', segment, '--json']);

  test('a node starts with its balances once a damaged segment is set aside', async () => {
    const dataDir = written.copy();
    flipBit(join(dataDir, segments[1]!), 5_000);
    const { files } = JSON.parse((await quarantine(dataDir, segments[1]!)).stdout);
    expect(files).toEqual(segments.slice(0, 2).map((name) => join(dataDir, `${name}.damaged-1`)));
    expect(files.every(existsSync)).toBe(true);
    expect(await runOffline(['verify', '--data-dir', dataDir])).toMatchObject({ code: 0 });
    await withNode(
      written.folder,
      basename(dataDir),
      ['--node-name', 'node-1', '--database-url', 'off'],
      async (client) => {
        await client.transfer({ debitAccount: 'funding', creditAccount: 'Alice', amount: '1.00' });
        expect((await client.balance('Alice')).posted).toBe('61.00');
      },
    );
  });

  test('nothing changes if the node needs the segment, or has no such segment', async () => {
    const dataDir = written.copy();
    const expectRefusal = async (segment: string, code: number, message: string) => {
      const before = fingerprint(dataDir);
      expect(await quarantine(dataDir, segment)).toMatchObject({ code, stderr: expect.stringContaining(message) });
      expect(fingerprint(dataDir)).toBe(before);
    };
    await expectRefusal(segments.at(-1)!, 1, 'still needs');
    await expectRefusal(join(written.dataDir, segments[0]!), 2, 'has no log segment');
    for (const name of filesBelow(dataDir)) if (name.endsWith('.snap')) flipBit(join(dataDir, name), 100);
    await expectRefusal(segments[0]!, 1, 'still needs');
  });
});
