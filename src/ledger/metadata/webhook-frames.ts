/**
 * A webhook in a snapshot is a protobuf message:
 * `{ 1 name, 2 URL, 3 secret, 4 filter, 5 created at, 6 created by, 7 state, 8 reason, 9 since, 10 old secrets }`.
 * Field 10 is repeated and exists since version 4 of the rules: `{ 1 secret, 2 expires at }`.
 */
import { MessageFields } from '../commands/message-fields';
import { WireWriter } from '../commands/wire';
import { type OldSecret, type Webhook } from './webhook-table';
import { SnapshotFormatError } from '../snapshot/snapshot-format';

export function encodeWebhook(webhook: Webhook): Buffer {
  const out = new WireWriter();
  out.string(1, webhook.name);
  out.string(2, webhook.url);
  out.bytes(3, webhook.secret);
  out.bytes(4, webhook.filter);
  out.uint(5, webhook.createdAt);
  out.string(6, webhook.createdBy);
  out.uint(7, webhook.state);
  out.string(8, webhook.reason);
  out.uint(9, webhook.since);
  for (const { secret, expiresAt } of webhook.oldSecrets) {
    const old = new WireWriter();
    old.bytes(1, secret);
    old.uint(2, expiresAt);
    out.message(10, old.finish());
  }
  return out.finish();
}

export function decodeWebhook(frame: Buffer): Webhook {
  const message = new MessageFields();
  if (!message.read(frame, 0, frame.length, 'bbbbnbnbnb')) {
    throw new SnapshotFormatError('A webhook in the snapshot is corrupt.');
  }
  return {
    name: message.text(1),
    url: message.text(2),
    secret: message.bytes(3),
    oldSecrets: message.all(10).map(decodeOldSecret),
    filter: message.bytes(4),
    createdAt: message.number(5),
    createdBy: message.text(6),
    state: message.number(7) as Webhook['state'],
    reason: message.text(8),
    since: message.number(9),
  };
}

function decodeOldSecret(bytes: Buffer): OldSecret {
  const message = new MessageFields();
  if (!message.read(bytes, 0, bytes.length, 'bn'))
    throw new SnapshotFormatError('A webhook in the snapshot is corrupt.');
  return { secret: message.bytes(1), expiresAt: message.number(2) };
}
