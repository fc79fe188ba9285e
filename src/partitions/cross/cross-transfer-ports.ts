import { type GroupPort } from '../../group/node-port';
import { CommandRange, decodeCommand, LogRecordField } from '../../ledger/commands/command-codec';
import { type Command } from '../../ledger/commands/commands';
import { decodeTransfer } from '../../ledger/commands/transfer-codec';
import { TransferFields } from '../../ledger/commands/transfer-fields';
import { WireReader, WireType } from '../../ledger/commands/wire';
import { encodeValues, iterateChunks, RecordType } from '../../log/chunk';
import { type CrossTransferPartition, type TransactionRange } from './cross-transfer';
import { type CrossTransferDriver } from './cross-transfer-driver';
import { type LeaderWrite } from '../../group/leader-write';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../../ledger/commands/outcome-row';

/** Adapts a ledger partition's port to the interface that the driver needs. */
export function partitionOf(port: Pick<GroupPort, 'submit'>): CrossTransferPartition {
  return {
    submit: (records, deadlineMs, trace) => {
      const chunk = encodeValues(RecordType.Ledger, records);
      return port.submit({ type: 1, kind: 'records', chunk, count: records.length, subject: '', trace }, deadlineMs);
    },
  };
}

/** The records that can start a cross-partition transfer begin with these protobuf tags, which are two-byte varints. */
const FIRST_BYTES = [LogRecordField.START_CROSSING, LogRecordField.SPLIT].map((field) => {
  const tag = field * 8 + WireType.BYTES;
  return [(tag & 0x7f) | 0x80, tag >> 7] as const;
});

/** Wraps the write of a partition's leader, so that it returns the final outcomes of cross-partition transfers. */
export function completingWrite(write: LeaderWrite, driver: CrossTransferDriver, now: () => number): LeaderWrite {
  return async (request, deadlineMs) => {
    const starts = findStartRecords(request.chunk);
    if (starts.length === 0) return write(request, deadlineMs);
    const until = now() + deadlineMs;
    driver.assertCapacity(starts.length);
    const committed = await write(request, deadlineMs);
    // Skip transfers that another partition proposed. That partition waits for them and reports the result of the
    // whole transaction.
    const linked = starts.filter(({ record }) => !isStandalone(record));
    const own = linked
      .map(({ at, record }) => ({ at, command: decodeCommand(record) }))
      .filter(({ command }) =>
        command?.kind === 'split'
          ? command.request?.partitions !== undefined
          : command?.kind === 'start_crossing' && !command.multiPayer?.proposal,
      );
    return own.length === 0 && linked.length === starts.length
      ? committed
      : driver.complete(committed, until - now(), transactionRanges(own, committed.outcomes), request.trace);
  };
}

const scratch = { range: new CommandRange(), reader: new WireReader(), fields: new TransferFields() };

/** Whether a record starts a transfer outside any transaction. This is much cheaper than decoding the record. */
function isStandalone(record: Buffer): boolean {
  const { range, reader, fields } = scratch;
  range.find(record, 0, record.length);
  if (range.field !== LogRecordField.START_CROSSING) return false;
  range.findInner(record, 1);
  return decodeTransfer(reader, fields, record, range.start, range.end) && fields.groupSize === 0;
}

interface StartRecord {
  /** Index of the record in the chunk. */
  readonly at: number;
  readonly record: Buffer;
}

interface StartCommand {
  readonly at: number;
  readonly command: Command | undefined;
}

function findStartRecords(chunk: Buffer): readonly StartRecord[] {
  const starts: StartRecord[] = [];
  let at = 0;
  for (const part of iterateChunks(chunk)) {
    const isSearched = part.type === RecordType.Ledger && part.width === 0;
    for (let i = 0; isSearched && i < part.count; i++) {
      const record = part.record(i);
      if (FIRST_BYTES.some(([first, second]) => record[0] === first && record[1] === second))
        starts.push({ at: at + i, record });
    }
    at += part.count;
  }
  return starts;
}

function transactionRanges(starts: readonly StartCommand[], outcomes: Buffer): readonly TransactionRange[] {
  return starts.flatMap(({ at, command }) => {
    const { leg } = decodeOutcomeRow(outcomes, at * OUTCOME_ROW_BYTES);
    if (leg) return [{ first: at, size: leg.size }];
    const group = command?.kind === 'start_crossing' ? command.transfer.group : undefined;
    return group?.index === 0 ? [{ first: at, size: group.size }] : [];
  });
}
