import { join } from 'node:path';
import { Level } from 'level';

const OLDEST = -2;
const NEWEST = -1;

/**
 * Reads one partition of a stream in order, and keeps its state in a LevelDB database. State and position are written
 * atomically, so after a crash the processor resumes with the first unfinished record.
 */
export class Processor {
  /**
   * @param {import('../../../dist/client/index.js').LedgerClient} client
   * @param {{ stream: string, partition: number, folder: string, offset?: number }} options `offset` follows Kafka's
   *   convention: -2 is the oldest record and -1 the end; by default, the processor resumes where it stopped
   */
  static async open(client, { stream, partition, folder, offset }) {
    // Keep separate state per cluster, because positions and balances are meaningless for another cluster's log.
    const state = new Level(join(folder, client.clusterId, `${stream}-${partition}`), { valueEncoding: 'json' });
    await state.open();
    const log = client.stream(stream);
    const { firstOffset, nextOffset } = await log.range(partition);
    const specialOffsets = { [OLDEST]: firstOffset, [NEWEST]: nextOffset };
    const from =
      offset === undefined ? ((await state.get('position')) ?? firstOffset) : (specialOffsets[offset] ?? offset);
    return new Processor(log, partition, state, from);
  }

  constructor(log, partition, state, position) {
    this.log = log;
    this.partition = partition;
    this.state = state;
    /** Offset of the next record. */
    this.position = position;
    this.waiting = [];
  }

  /** Returns the value stored under a key, or undefined. */
  get(key) {
    return this.state.get(key);
  }

  /**
   * @param {(value: any, offset: number) => Promise<Record<string, unknown> | void>} handle returns the keys and
   *   values to store. After a crash it may be called with the same record again
   * @param {{ untilEnd?: boolean }} [options] `untilEnd` stops at the current end of the partition
   */
  async run(handle, { untilEnd = false } = {}) {
    const { nextOffset } = await this.log.range(this.partition);
    if (untilEnd && this.position >= nextOffset) return;
    for await (const record of this.log.consume({ partition: this.partition, from: this.position })) {
      const updates = (await handle(JSON.parse(record.value.toString()), record.offset)) ?? {};
      const changes = Object.entries({ ...updates, position: record.offset + 1 });
      await this.state.batch(
        changes.map(([key, value]) => ({ type: 'put', key, value })),
        { sync: true },
      );
      this.position = record.offset + 1;
      this.waiting = this.waiting.filter(({ offset, resolve }) => offset >= this.position || void resolve());
      if (untilEnd && this.position >= nextOffset) return;
    }
  }

  /** Resolves once the record at this offset is handled. */
  async handled(offset) {
    if (offset >= this.position) await new Promise((resolve) => this.waiting.push({ offset, resolve }));
  }

  close() {
    return this.state.close();
  }
}
