/** A webhook in a snapshot is a protobuf message. */
import { blob, messageCodec, type MessageField, messageListField, text, uint } from '../codecs/message-codec';
import { type OldSecret, type Webhook, type WebhookState } from './webhook-table';
import { SnapshotFormatError } from '../snapshot/snapshot-format';

export const WEBHOOK_CODEC = messageCodec<Webhook>({
  name: text(1),
  url: text(2),
  secret: blob(3),
  filter: blob(4),
  createdAt: uint(5),
  createdBy: text(6),
  state: uint(7) as MessageField<WebhookState>,
  reason: text(8),
  since: uint(9),
  // This field exists since version 4 of the rules.
  oldSecrets: messageListField(messageCodec<OldSecret>({ secret: blob(1), expiresAt: uint(2) }))(10),
});

export function decodeWebhook(frame: Buffer): Webhook {
  const webhook = WEBHOOK_CODEC.decode(frame);
  if (!webhook) throw new SnapshotFormatError('A webhook in the snapshot is corrupt.');
  return webhook;
}
