import { join } from 'node:path';
import { Level } from 'level';

const OLDEST = -2;
const NEWEST = -1;

/**
 * Reads one partition of a stream in order, and keeps what it has learned in a level database. That is written together with
 * the position, so after a crash it goes on with the record that it had not finished.
 */
export class Processor {
  /**
   * @param {import('../../../dist/client/index.js').LedgerClient} client
   * @param {{ stream: string, partition: number, folder: string, offset?: number }} options `offset` as Kafka counts: -2 is the
   *   oldest record, -1 the end; without it, the processor goes on where it was
   */
  static async open(client, { stream, partition, folder, offset }) {
    // Positions and balances mean nothing in the log of another cluster, so each cluster has its own.
    const state = new Level(join(folder, client.clusterId, `${stream}-${partition}`), { valueEncoding: 'json' });
    await state.open();
    const log = client.stream(stream);
    const { firstOffset, nextOffset } = await log.range(partition);
    const places = { [OLDEST]: firstOffset, [NEWEST]: nextOffset };
    const from = offset === undefined ? ((await state.get('position')) ?? firstOffset) : (places[offset] ?? offset);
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

  /** What was kept under a key, or undefined. */
  get(key) {
    return this.state.get(key);
  }

  /**
   * @param {(value: any, offset: number) => Promise<Record<string, unknown> | void>} handle returns what has to be kept. After a
   *   crash it may get the same record again
   * @param {{ untilEnd?: boolean }} [options] `untilEnd` stops at what is the end now
   */
  async run(handle, { untilEnd = false } = {}) {
    const { nextOffset } = await this.log.range(this.partition);
    if (untilEnd && this.position >= nextOffset) return;
    for await (const record of this.log.consume({ partition: this.partition, from: this.position })) {
      const kept = (await handle(JSON.parse(record.value.toString()), record.offset)) ?? {};
      const changes = Object.entries({ ...kept, position: record.offset + 1 });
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
