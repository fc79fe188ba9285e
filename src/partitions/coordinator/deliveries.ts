import { decodeCommands, encodeCommand } from '../../ledger/codecs/command-codec';
import { type Command, type EncodedStep } from '../../ledger/commands/commands';
import { accessOf } from '../../ledger/commands/definitions';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type DecidedEffect, type Delivery, type MovedId } from '../../ledger/commands/round-commands';
import {
  CHUNK_HEADER_BYTES,
  RecordType,
  SUBJECT_MAX_BYTES,
  encodeValues,
  iterateChunks,
  withSubject,
} from '../../log/chunk';

/** The position of a record in the delivery to a partition. The `apply_round` record has the index 0. */
export interface Place {
  readonly partition: number;
  readonly index: number;
}

interface Part {
  readonly effects: DecidedEffect[];
  readonly records: { readonly bytes: Buffer; readonly subject: string }[];
  readonly movedIds: MovedId[];
  readonly positions: number[];
}

const NO_BYTES = Buffer.alloc(0);

/** The effect of a record that its partition applies by the ordinary rule. */
export const NO_EFFECT: DecidedEffect = {
  result: ResultCode.OK,
  isStored: false,
  hasDebit: false,
  hasCredit: false,
  ledger: 0,
  amount: 0n,
  moved: 0n,
  detail: 0,
  pending: 0n,
  transactionNote: NO_BYTES,
  splitNote: NO_BYTES,
};

/** Upper bounds for an encoded effect without its amounts and notes, with the record's length, and for a moved id. */
const EFFECT_BYTES = 52;
const MOVED_ID_BYTES = 76;

/** Whether the delivery has a chart or a close. */
export function changesSetup({ chunks }: Delivery): boolean {
  const [, ...records] = iterateChunks(chunks).flatMap(({ body }) => decodeCommands(body));
  return accessOf(records).isGlobal;
}

/** Collects the records of a round by partition. */
export class Deliveries {
  /** An upper bound for the encoded size. */
  bytes = 0;
  private count = 0;
  private readonly parts = new Map<number, Part>();

  add(partition: number, record: Command | EncodedStep, effect: DecidedEffect, subject: string): Place {
    const { effects, records, positions } = this.partOf(partition);
    const bytes = encodeCommand(record);
    const amountBytes =
      effect.amount + effect.moved + (effect.pending < 0n ? -effect.pending : 0n) < 10n ** 10n ? 32 : 120;
    this.bytes +=
      bytes.length +
      EFFECT_BYTES +
      amountBytes +
      effect.transactionNote.length +
      effect.splitNote.length +
      (effect.balances ? effect.balances.length + 3 : 0);
    if (records.at(-1)?.subject !== subject) this.bytes += 2 * CHUNK_HEADER_BYTES + SUBJECT_MAX_BYTES;
    records.push({ bytes, subject });
    positions.push(++this.count);
    return { partition, index: effects.push(effect) };
  }

  moveId(owner: number, moved: MovedId): void {
    this.bytes += MOVED_ID_BYTES;
    this.partOf(owner).movedIds.push(moved);
  }

  get partitions(): number[] {
    return [...this.parts.keys()];
  }

  /** Each run of records with the same caller becomes a chunk, so that the log names the caller as usual. */
  encode(partition: number, number: number, time: number): Buffer {
    const { records, ...header } = this.partOf(partition);
    const runs = [{ subject: '', values: [encodeCommand({ kind: 'apply_round', number, time, ...header })] }];
    for (const { bytes, subject } of records) {
      if (runs.at(-1)?.subject !== subject) runs.push({ subject, values: [] });
      runs.at(-1)?.values.push(bytes);
    }
    return Buffer.concat(
      runs.map(({ subject, values }) => withSubject(encodeValues(RecordType.Ledger, values), subject)),
    );
  }

  private partOf(partition: number): Part {
    let part = this.parts.get(partition);
    if (!part) this.parts.set(partition, (part = { effects: [], records: [], movedIds: [], positions: [] }));
    return part;
  }
}
