import { type Chunk, RecordType } from '../../log/chunk';
import { encodeCommand } from '../codecs/command-codec';
import { OUTCOME_ROW_BYTES } from '../records/outcome-row';
import { payerSideOf } from '../records/payer-side';
import { type LogRecord, outcomeOf, type RecordLookups, recordValue } from '../records/record-value';
import { legAt } from './leg-records';
import { type LegCommand } from './split';

/** The ids, amounts and other short fields of a leg and its outcome. */
const USUAL_FIXED_BYTES = 160;

/** The record of a split's leg, whose transfer is not stored as bytes. Its `value` is only encoded if somebody reads it. */
export class DecodedLeg {
  readonly type = RecordType.Ledger;
  readonly term: number;
  readonly timestamp: number;
  readonly subject?: string;
  readonly decoded: LogRecord & { readonly command: LegCommand; readonly estimatedBytes: number };
  /** A copy, so that the record does not keep the outcomes of its batch in memory. */
  private readonly row = Buffer.allocUnsafe(OUTCOME_ROW_BYTES);

  /** @param outcomes contains the record's outcome row at `at` */
  constructor(
    readonly offset: number,
    header: { readonly term: number; readonly time: number },
    { chunk, ordinal, outcomes, at }: { chunk: Chunk; ordinal: number; outcomes: Buffer; at: number },
    private readonly lookups: RecordLookups,
  ) {
    this.term = header.term;
    this.timestamp = header.time;
    if (chunk.subject !== '') this.subject = chunk.subject;
    outcomes.copy(this.row, 0, at, at + OUTCOME_ROW_BYTES);
    const command = legAt(chunk, ordinal, outcomes, at);
    const outcome = outcomeOf(outcomes, at, lookups);
    this.decoded = { command, outcome, undecodable: undefined, estimatedBytes: estimatedBytesOf(command) };
  }

  get value(): Buffer {
    const { ledgerCodes, holds, accountNames } = this.lookups;
    return recordValue(
      this.type,
      0,
      encodeCommand(this.decoded.command),
      this.row,
      0,
      ledgerCodes,
      holds,
      accountNames,
    );
  }
}

function estimatedBytesOf(command: LegCommand): number {
  const { debit, credit, metadata, labels = {} } = payerSideOf(command)!;
  let bytes = USUAL_FIXED_BYTES + metadata.length;
  // The outcome repeats the names.
  for (const account of [debit, credit]) if (account && 'name' in account) bytes += 2 * account.name.length;
  for (const key of Object.keys(labels)) bytes += key.length + labels[key]!.length;
  return bytes;
}
