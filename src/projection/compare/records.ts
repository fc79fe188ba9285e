/** Decodes the records of a batch and their outcomes for the comparisons. */
import { packedCommand } from '../../ledger/codecs/packed-rows';
import { type BatchHeader, BatchKind, payloadOf } from '../../log/batch';
import { type Chunk, chunksIfValid, LEDGER_ROW_BYTES, RecordType } from '../../log/chunk';
import {
  type Command,
  decodeCommand,
  type ReferringCommand,
  type TransferCommand,
} from '../../ledger/codecs/command-codec';
import {
  decodeOutcomeRow,
  isOutcomeRowSet,
  OUTCOME_ROW_BYTES,
  type OutcomeRow,
} from '../../ledger/records/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { decidedRecord } from '../../ledger/splits/leg-records';
import { refusedSend } from '../../ledger/splits/refused-send';

const EMPTY_BUFFER = Buffer.alloc(0);

export type AnyTransfer = TransferCommand | ReferringCommand;

export interface LogRecord {
  readonly bytes: Buffer;
  /** Undefined if the record is not a ledger record or cannot be decoded. */
  readonly command: Command | undefined;
  /** The authenticated subject that wrote the record; empty if the write was not authenticated. */
  readonly subject: string;
  /** Returns the transfer that the ledger computed for this record. Set only for the records of a split. */
  readonly asLeg?: (outcomes: Buffer, at: number) => Command | undefined;
}

/** A ledger record with its outcome. Retries of earlier records are excluded. */
export interface DecidedRecord extends LogRecord {
  readonly offset: number;
  readonly outcome: OutcomeRow;
}

/**
 * Returns the records of a batch in order. If any part of the payload is malformed, all records are empty placeholders
 * without a command.
 */
export function recordsOf(batch: Buffer, header: BatchHeader): readonly LogRecord[] {
  if (header.kind !== BatchKind.Records) return [];
  const records: LogRecord[] = [];
  for (const chunk of chunksIfValid(payloadOf(batch))) {
    for (let i = 0; i < chunk.count && records.length < header.count; i++) records.push(recordOf(chunk, i));
  }
  while (records.length < header.count) records.push({ bytes: EMPTY_BUFFER, command: undefined, subject: '' });
  return records;
}

/**
 * Pairs ledger records with their outcomes, and skips retries.
 * @param outcomes the outcomes from a replay, 64 bytes per record; all zeros for a producer's record
 */
export function decidedRecords(
  records: readonly LogRecord[],
  { baseOffset }: BatchHeader,
  outcomes: Buffer,
): readonly DecidedRecord[] {
  return records.flatMap((record, ordinal) => {
    const at = ordinal * OUTCOME_ROW_BYTES;
    if (!isOutcomeRowSet(outcomes, at)) return [];
    const outcome = decodeOutcomeRow(outcomes, at);
    const command = record.asLeg ? record.asLeg(outcomes, at) : record.command;
    return outcome.replayed ? [] : [{ ...record, command, offset: baseOffset + ordinal, outcome }];
  });
}

export function isMalformed({ outcome }: DecidedRecord): boolean {
  return outcome.result === ResultCode.MALFORMED_RECORD;
}

/** Returns the transfer command that produced a row of `ledger.transfers`, or `expiry` for an expired hold. */
export function transferOf(record: DecidedRecord): AnyTransfer | 'expiry' | undefined {
  const { command, outcome } = record;
  if (isMalformed(record) || command === undefined) return undefined;
  if (command.kind === 'expire_hold') return outcome.effect === 'released' ? 'expiry' : undefined;
  if (command.kind === 'split') return refusedSend(command.request, outcome.result);
  return command.kind === 'transfer' || command.kind === 'refer' ? command : undefined;
}

function recordOf(chunk: Chunk, ordinal: number): LogRecord {
  const bytes = chunk.record(ordinal);
  const { subject } = chunk;
  if (chunk.type !== RecordType.Ledger) return { bytes, command: undefined, subject };
  const command = chunk.width === LEDGER_ROW_BYTES ? packedCommand(bytes) : decodeCommand(bytes);
  if (command?.kind !== 'split') return { bytes, subject, command };
  return {
    bytes,
    subject,
    command,
    asLeg: (outcomes, at) => decodeCommand(decidedRecord(chunk, ordinal, outcomes, at)),
  };
}
