import { iterateChunks, RecordType } from '../../src/log/chunk';
import { decodeProducedRecord } from '../../src/log/produced-record';
import { violated } from './violation';

/** The produced records in log order. Each record must appear once, and each producer's sequence must have no gaps. */
export class ProducedHistory {
  /** By offset. */
  private readonly values = new Map<number, string>();
  private readonly offsets = new Map<string, number>();
  /** The next sequence number of each producer in each epoch. */
  private readonly next = new Map<string, number>();

  get count(): number {
    return this.values.size;
  }

  committed(baseOffset: number, payload: Buffer): void {
    let offset = baseOffset;
    for (const chunk of iterateChunks(payload)) {
      for (let i = 0; i < chunk.count; i += 1, offset += 1) {
        if (chunk.type === RecordType.Produced) this.take(offset, chunk.record(i));
      }
    }
  }

  private take(offset: number, record: Buffer): void {
    const { value, producer } = decodeProducedRecord(record);
    const text = value.toString();
    const before = this.offsets.get(text);
    if (before !== undefined) violated('appended once', `${text} is at offset ${before} and again at ${offset}`);
    this.offsets.set(text, offset);
    this.values.set(offset, text);
    if (!producer) return;
    const name = `${producer.id}, epoch ${producer.epoch}`;
    const expected = this.next.get(name) ?? 0;
    if (producer.sequence !== expected)
      violated('no gaps', `producer ${name} has record ${producer.sequence} at ${offset}, not ${expected}`);
    this.next.set(name, expected + 1);
  }

  /** Checks the offset that a producer received for its records. */
  expectAt(name: string, offset: number, values: readonly string[]): void {
    for (const [i, value] of values.entries()) {
      const found = this.values.get(offset + i);
      if (found !== value) violated('first offsets', `${name} was told ${offset + i} for ${value}; there is ${found}`);
    }
  }
}
