/**
 * Chooses the protocol of a transaction that spans partitions (see cross/cross-transfer.ts), and builds its records.
 */
import { encodeTransfer } from '../../ledger/codecs/command-codec';
import {
  type CrossTransferRequest,
  type ReferringCommand,
  type StartCrossTransferCommand,
  type TransferCommand,
} from '../../ledger/commands/commands';
import { DecimalBytes } from '../../ledger/codecs/decimal-bytes';
import { mapKeyOf } from '../../ledger/commands/identifiers';
import { transactionDigest } from '../../ledger/commands/transaction-digest';
import { decodeTransfer } from '../../ledger/codecs/transfer-codec';
import { TransferFields } from '../../ledger/codecs/transfer-fields';
import { WireReader } from '../../ledger/codecs/wire';
import { TransactionContent } from '../../ledger/rules/transaction-content';
import { kindOf } from '../../ledger/tables/cross-transfer-table';
import { nameOf } from './reservations';
import { changesHold } from './transaction-progress';

export type AnyTransfer = TransferCommand | ReferringCommand;
type Start = StartCrossTransferCommand;

/**
 * Whether a transaction needs the steps of a multi-payer transaction. These steps cost more, but check the transfers
 * strictly in order. The cheaper protocol for ordinary transactions gives the same results only if the payers are in
 * one partition and no transfer depends on an earlier transfer.
 * @param hasMaximum whether the payee of a transfer has a maximum balance
 */
export function needsProposals(
  starts: readonly Start[],
  hasMaximum: (transfer: CrossTransferRequest) => boolean,
): boolean {
  if (starts.length === 1) return false;
  if (starts.some(({ from, isLocal }) => from !== starts[0]?.from || isLocal === true)) return true;
  const transfers = starts.map(({ transfer }) => transfer);
  if (transfers.some((one) => kindOf(one) === 'adjust')) return true;
  // Posts and voids of different holds cannot affect each other.
  const holds = transfers.flatMap((one) => (one.kind === 'refer' && changesHold(one) ? mapKeyOf(one.to) : []));
  if (transfers.some(({ kind }) => kind === 'refer')) return new Set(holds).size < transfers.length;
  const payers = new Set(transfers.map(({ debit }) => nameOf(debit)));
  return transfers.some(({ credit }) => payers.has(nameOf(credit))) || transfers.slice(0, -1).some(hasMaximum);
}

/**
 * Returns the records that propose a multi-payer transaction.
 * @param requests the transfers as the caller gave them
 * @param fields added to every record
 */
export function proposalsOf(
  starts: readonly Start[],
  requests: readonly AnyTransfer[],
  fields: Pick<Start, 'isOrdered' | 'isRetry' | 'isComputed' | 'transactionDigest'>,
): readonly Start[] {
  // The digest omits the fields that a post, void or reversal inherits. Those fields may be unknown at the first
  // attempt but known at a retry.
  const digest = transactionDigest(
    requests.map((request, i) => (request.kind === 'refer' ? request : (starts[i] as Start).transfer)),
  );
  return starts.map((start) => ({ multiPayer: { digest }, ...fields, ...start }));
}

/**
 * Returns the records of a transaction that needs no proposals. The records contain no inherited labels, because the
 * payers' partition adds those labels itself.
 */
export function withDigest(starts: readonly Start[]): readonly Start[] {
  const records = starts.map(withoutInheritedLabels);
  const digest = transactionDigest(records.map(({ transfer }) => transfer));
  return records.map((start) => ({ ...start, transactionDigest: digest }));
}

export function withoutInheritedLabels(start: Start): Start {
  const { transfer } = start;
  return transfer.inheritedLabels ? { ...start, transfer: { ...transfer, inheritedLabels: undefined } } : start;
}

/**
 * Returns the digest that a single partition would have stored for these transfers if it had decided all of them
 * itself.
 */
export function localDigestOf(requests: readonly AnyTransfer[]): Buffer {
  const [content, wire, fields] = [new TransactionContent(new DecimalBytes()), new WireReader(), new TransferFields()];
  content.begin();
  for (const bytes of requests.map(encodeTransfer)) {
    decodeTransfer(wire, fields, bytes, 0, bytes.length);
    content.add(fields);
  }
  const words = content.digest();
  const digest = Buffer.alloc(words.byteLength);
  words.forEach((word, i) => digest.writeUInt32LE(word, 4 * i));
  return digest;
}
