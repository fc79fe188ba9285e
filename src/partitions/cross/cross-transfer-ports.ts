import { type GroupPort } from '../../group/node-port';
import { decodeCommand, LogRecordField } from '../../ledger/commands/command-codec';
import { type Command } from '../../ledger/commands/commands';
import { WireType } from '../../ledger/commands/wire';
import { encodeValues, iterateChunks, RecordType } from '../../log/chunk';
import { type CrossTransferPartition, type TransactionRange } from './cross-transfer';
import { type CrossTransferDriver } from './cross-transfer-driver';
import { type LeaderWrite } from '../../group/leader-write';

/** Adapts a ledger partition's port to the interface that the driver needs. */
export function partitionOf(port: Pick<GroupPort, 'submit'>): CrossTransferPartition {
  return {
    submit: (records, deadlineMs, trace) => {
      const chunk = encodeValues(RecordType.Ledger, records);
      return port.submit({ type: 1, kind: 'records', chunk, count: records.length, subject: '', trace }, deadlineMs);
    },
  };
}

/** The record that starts a cross-partition transfer begins with this protobuf tag, a two-byte varint. */
const TAG = LogRecordField.START_CROSSING * 8 + WireType.BYTES;
const FIRST_BYTES = [(TAG & 0x7f) | 0x80, TAG >> 7] as const;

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
    const own = starts
      .map(({ at, record }) => ({ at, command: decodeCommand(record) }))
      .filter(({ command }) => command?.kind === 'start_crossing' && !command.multiPayer?.proposal);
    return own.length === 0
      ? committed
      : driver.complete(committed, until - now(), transactionRanges(own), request.trace);
  };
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
      if (record[0] === FIRST_BYTES[0] && record[1] === FIRST_BYTES[1]) starts.push({ at: at + i, record });
    }
    at += part.count;
  }
  return starts;
}

function transactionRanges(starts: readonly StartCommand[]): readonly TransactionRange[] {
  return starts.flatMap(({ at, command }) => {
    const group = command?.kind === 'start_crossing' ? command.transfer.group : undefined;
    return group?.index === 0 ? [{ first: at, size: group.size }] : [];
  });
}
