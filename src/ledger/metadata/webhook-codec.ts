/** Encodes and decodes the webhook commands, such as `ledger.v1.CreateWebhook` (proto/ledger/v1/record.proto). */
import { type WebhookCommand } from '../commands/commands';
import { MessageFields } from '../commands/message-fields';
import { WireWriter } from '../commands/wire';

/** Field numbers of these commands in LogRecord. */
export const WebhookField = { CREATE: 24, DELETE: 25, REPORT: 26, ROTATE_SECRET: 27 } as const;

export function isWebhookField(field: number): boolean {
  return field >= WebhookField.CREATE && field <= WebhookField.ROTATE_SECRET;
}

const OFFSET_BYTES = 8;

/** Adds the command to a LogRecord. */
export function writeWebhookCommand(record: WireWriter, command: WebhookCommand): void {
  const out = new WireWriter();
  out.string(1, command.name);
  switch (command.kind) {
    case 'create_webhook':
      out.string(2, command.url);
      out.bytes(3, command.secret);
      out.bytes(4, command.filter);
      // The offset is stored plus 1, so that offset 0 can be distinguished from an absent value.
      out.uint(5, command.from === undefined ? 0 : command.from + 1);
      out.string(6, command.createdBy);
      out.bytes(7, encodeOffsets(command.others ?? []));
      return record.message(WebhookField.CREATE, out.finish());
    case 'delete_webhook':
      return record.message(WebhookField.DELETE, out.finish());
    case 'report_webhook':
      out.uint(2, command.state);
      out.string(3, command.reason);
      return record.message(WebhookField.REPORT, out.finish());
    case 'rotate_webhook_secret':
      out.bytes(2, command.secret);
      out.uint(3, command.overlapMs);
      return record.message(WebhookField.ROTATE_SECRET, out.finish());
  }
}

/** Decodes the webhook command in the LogRecord field `field`. Returns undefined if the command is malformed. */
export function readWebhookCommand(
  field: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): WebhookCommand | undefined {
  const message = new MessageFields();
  if (field === WebhookField.CREATE) {
    if (!message.read(bytes, start, end, 'bbbbnbb') || !message.isText(1, 2, 6) || !message.areSafeIntegers(5))
      return undefined;
    const from = message.number(5);
    const others = decodeOffsets(message.bytes(7));
    if (!others) return undefined;
    return {
      kind: 'create_webhook',
      name: message.text(1),
      url: message.text(2),
      secret: message.bytes(3),
      filter: message.bytes(4),
      from: from === 0 ? undefined : from - 1,
      createdBy: message.text(6),
      ...(others.length > 0 && { others }),
    };
  }
  if (field === WebhookField.DELETE) {
    return message.read(bytes, start, end, 'b') && message.isText(1)
      ? { kind: 'delete_webhook', name: message.text(1) }
      : undefined;
  }
  if (field === WebhookField.ROTATE_SECRET) {
    return message.read(bytes, start, end, 'bbn') && message.isText(1) && message.areSafeIntegers(3)
      ? { kind: 'rotate_webhook_secret', name: message.text(1), secret: message.bytes(2), overlapMs: message.number(3) }
      : undefined;
  }
  return message.read(bytes, start, end, 'bnb') && message.isText(1, 3)
    ? { kind: 'report_webhook', name: message.text(1), state: message.number(2), reason: message.text(3) }
    : undefined;
}

function encodeOffsets(offsets: readonly number[]): Buffer {
  const bytes = Buffer.alloc(OFFSET_BYTES * offsets.length);
  offsets.forEach((offset, i) => bytes.writeBigUInt64LE(BigInt(offset), OFFSET_BYTES * i));
  return bytes;
}

function decodeOffsets(bytes: Buffer): readonly number[] | undefined {
  if (bytes.length % OFFSET_BYTES !== 0) return undefined;
  const offsets = Array.from({ length: bytes.length / OFFSET_BYTES }, (_, i) =>
    Number(bytes.readBigUInt64LE(OFFSET_BYTES * i)),
  );
  return offsets.every(Number.isSafeInteger) ? offsets : undefined;
}
