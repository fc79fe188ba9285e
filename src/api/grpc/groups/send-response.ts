/**
 * Encodes the `ledger.v1.TransactionResponse` of a plain send. The names in the response are copied directly from the
 * bytes of the request.
 */
import { UUID_TEXT_LENGTH, writeUuidText } from '../../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../../ledger/commands/outcome-row';
import { encodeWith, type ProtobufWriter } from '../../../proto/codec/protobuf-writer';
import { type ItemResult } from '../../../proto/ledger-v1';
import { type Int64 } from '../../../proto/log-v1';
import { type PlainSend } from '../../../service/flows/plain-send';
import { type ReadPosition } from '../../../service/ledger/reads';
import { decidingMember } from '../../../service/ledger/transfer-batch';
import { itemResult, transferResult } from '../ledger-codec';

const idText = new Uint8Array(UUID_TEXT_LENGTH);

/**
 * Encodes the response to a send, as a faster equivalent of encoding the result of `flowToWire`. Both ways produce the
 * same bytes.
 * @param outcomes one for each record of the send
 */
export function encodeSendResponse(send: PlainSend, outcomes: readonly OutcomeRow[], position: ReadPosition): Buffer {
  let legCount = 0;
  while (outcomes[legCount]?.leg !== undefined) legCount++;
  const decidingOutcome = outcomes[decidingMember({ id: '', first: 0, count: Math.max(1, legCount) }, outcomes)]!;
  return encodeWith((writer) => {
    writeRange(writer, 1, send, 0);
    writeItemResult(writer, 2, itemResult(decidingOutcome));
    for (let index = 0; index < legCount; index++) writeLeg(writer, send, index, outcomes[index]!);
    const start = writer.beginMessage(5);
    writer.textField(1, position.token);
    writer.uintField(2, position.offset);
    writer.endMessage(start);
  });
}

function writeLeg(writer: ProtobufWriter, send: PlainSend, index: number, outcome: OutcomeRow): void {
  const { selector } = outcome.leg!;
  const { result, amount_moved: moved, amount_held: held } = transferResult(outcome);
  const legStart = writer.beginMessage(3);
  writeUuidText(send.records, idText, send.legIds[index]);
  writer.bytesField(1, idText);
  writeRange(writer, 2, send, 1 + (selector >>> 8));
  writeRange(writer, 3, send, 1 + send.sourceCount + (selector % 256));
  const transferStart = writer.beginMessage(4);
  writeItemResult(writer, 1, result!);
  writer.textField(2, moved);
  writer.textField(3, held);
  writer.endMessage(transferStart);
  writer.endMessage(legStart);
}

/** Copies the id or a name from the request. */
function writeRange(writer: ProtobufWriter, field: number, { ranges, request }: PlainSend, index: number): void {
  writer.rangeField(field, request, ranges[2 * index]!, ranges[2 * index + 1]!);
}

function writeItemResult(writer: ProtobufWriter, field: number, item: ItemResult<Int64>): void {
  const start = writer.beginMessage(field);
  writer.textField(1, item.result);
  writer.textField(2, item.message);
  writer.uintField(3, Number(item.offset));
  writer.uintField(4, Number(item.timestamp));
  writer.uintField(5, item.replayed ? 1 : 0);
  writer.endMessage(start);
}
