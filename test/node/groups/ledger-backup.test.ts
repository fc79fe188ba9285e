import { join } from 'node:path';
import { type LedgerClient, partitionOfKey } from '../../../src/client';
import { Rules } from '../../../src/ledger/rules-versions';
import { DirectorySource } from '../../../src/offline/directory-source';
import { restore } from '../../../src/offline/restore';
import { NodeFiles } from '../../../src/platform/node-files';
import { BackupReader, type BackupSource, writeBackup } from '../../../src/raft/backup';
import { NodesInProcess } from '../node-in-process';
import { portOf } from './streams';
import { testSize } from '../../support/test-size';
import { eventually } from '../../support/until';

const PARTITIONS = 3;
const WORKERS = 12;
const BACKUPS = testSize(2, 5);
/** For each partition, a payer that may go negative and a payee. */
const PAIRS = Array.from({ length: PARTITIONS }, (_, partition) => {
  const names = Array.from({ length: 50 }, (_, i) => `account-${i}`);
  return names.filter((name) => partitionOfKey(name, PARTITIONS) === partition).slice(0, 2) as [string, string];
});

interface Payment {
  readonly id: string;
  readonly debitAccount: string;
  readonly creditAccount: string;
  readonly amount: string;
}

function payment(i: number): Payment {
  const [from, to] = [i % PARTITIONS, Math.floor(i / PARTITIONS) % PARTITIONS];
  return { id: `payment ${i}`, debitAccount: PAIRS[from]![0], creditAccount: PAIRS[to]![1], amount: '0.01' };
}

async function total(client: LedgerClient<'return'>, which: 0 | 1): Promise<number> {
  const balances = await Promise.all(PAIRS.map((pair) => client.balance(pair[which])));
  return Math.round(balances.reduce((sum, { posted }) => sum + Number(posted) * 100, 0));
}

describe('a backup of a ledger with several partitions', () => {
  const nodes = new NodesInProcess({ partitions: String(PARTITIONS) });
  const quiet = { files: new NodeFiles(), onProgress: () => undefined, expectedBytes: 0 };
  const done: Payment[] = [];
  let client: LedgerClient<'return'>;
  let next = 0;

  beforeAll(async () => {
    await nodes.start('a', new Rules());
    client = await nodes.client('a');
    await eventually('the partitions', () => portOf(nodes.node('a')).cluster.readiness().ready);
    const accounts = PAIRS.flat().map((name, i) => ({ name, ledger: 'USD', ...(i % 2 === 0 && { minBalance: null }) }));
    for (const { result } of await client.openAccounts(accounts)) expect(result).toBe('ok');
  }, 600_000);
  afterAll(async () => {
    await client?.close();
    await nodes.close();
  }, 300_000);

  /**
   * Checks that every acknowledged transfer was restored exactly once, and every other transfer either completely or
   * not at all.
   */
  async function expectWhole(source: BackupSource, acknowledged: readonly Payment[]): Promise<void> {
    const restored = new NodesInProcess();
    try {
      await restore({ ...quiet, source, dataDir: join(restored.folder, 'r'), nodeName: 'r' });
      await restored.start('r', new Rules());
      const port = portOf(restored.node('r'));
      await eventually('the partitions', () => port.cluster.readiness().ready);
      await eventually('the end of what was under way', () =>
        PAIRS.every((_, partition) => port.streams.group(partition).reader.crossTransferStarts().length === 0),
      );
      const there = await restored.client('r');
      const moved = await total(there, 1);
      expect(await total(there, 0)).toBe(-moved);
      expect(moved).toBeGreaterThanOrEqual(acknowledged.length);
      for (const { result, replayed } of await Promise.all(acknowledged.map((one) => there.transfer(one))))
        expect([result, replayed]).toEqual(['ok', true]);
      expect(await total(there, 1)).toBe(moved);
      // The restored ledger accepts new transfers.
      for (let i = 0; i < PARTITIONS ** 2; i++) {
        expect((await there.transfer({ ...payment(i), id: `new ${i}` })).result).toBe('ok');
      }
      await there.close();
    } finally {
      await restored.close();
    }
  }

  test('contains no half-applied transfer, although transfers continue', async () => {
    let isOver = false;
    const worker = async (): Promise<void> => {
      while (!isOver) {
        const one = payment(next++);
        expect((await client.transfer(one)).result).toBe('ok');
        done.push(one);
      }
    };
    const workers = Array.from({ length: WORKERS }, worker);
    const backups: (readonly [Buffer, readonly Payment[]])[] = [];
    for (let i = 1; i <= BACKUPS; i++) {
      await eventually('more transfers', () => done.length >= 60 * i);
      const acknowledged = [...done];
      const backup = await portOf(nodes.node('a')).cluster.backup(60_000);
      const pieces: Buffer[] = [];
      for await (const piece of backup?.bytes ?? []) pieces.push(piece);
      await backup?.close();
      backups.push([Buffer.concat(pieces), acknowledged]);
    }
    isOver = true;
    await Promise.all(workers);
    for (const [bytes, acknowledged] of backups) {
      await expectWhole(await BackupReader.open(inPieces(bytes)), acknowledged);
    }
  }, 600_000);

  test('can be made of a stopped node', async () => {
    await client.close();
    await nodes.stop('a');
    const source = await DirectorySource.open(quiet.files, join(nodes.folder, 'a'), () => undefined);
    await expectWhole(await BackupReader.open(writeBackup(source)), done);
  }, 600_000);
});

async function* inPieces(bytes: Buffer): AsyncGenerator<Buffer, void, undefined> {
  for (let at = 0; at < bytes.length; at += 100_000) yield bytes.subarray(at, at + 100_000);
}
