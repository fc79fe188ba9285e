import { MemoryKeyValues, type Change } from '../../../src/raft/stable/key-values';
import { StableDatabase } from '../../../src/raft/stable/stable-database';

/** A database whose writes complete only when the test says so. */
class SlowKeyValues extends MemoryKeyValues {
  readonly written: string[][] = [];
  private end: (() => void) | undefined;

  override async write(changes: readonly Change[]): Promise<void> {
    this.written.push(changes.map(([key]) => key));
    await new Promise<void>((resolve) => (this.end = resolve));
    await super.write(changes);
  }

  endWrite(): void {
    this.end?.();
  }
}

const change = (key: string, value = key): Change => [key, Buffer.from(value)];

test('updates that arrive during a write are written together, in order', async () => {
  const keyValues = new SlowKeyValues();
  const { database } = await StableDatabase.open(async () => keyValues);
  const first = database.write([change('a')]);
  await untilWriting(keyValues, 1);
  const others = [database.write([change('b'), change('c')]), database.write([change('b', 'newer')])];
  expect(keyValues.written).toEqual([['a']]);
  keyValues.endWrite();
  expect(await first).toBe('durable');
  await untilWriting(keyValues, 2);
  expect(keyValues.written).toEqual([['a'], ['b', 'c', 'b']]);
  keyValues.endWrite();
  expect(await Promise.all(others)).toEqual(['durable', 'durable']);
  expect(new Map(await keyValues.entries()).get('b')?.toString()).toBe('newer');
  await database.close();
});

async function untilWriting(keyValues: SlowKeyValues, writes: number): Promise<void> {
  while (keyValues.written.length < writes) await new Promise((resolve) => setImmediate(resolve));
}
