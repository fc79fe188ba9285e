/** The log format of `ledger.v1.ChangeGuard`, which is the first field of a command that has one. */
import { ChangeGuardField, GUARD_FIELD } from '../../proto/generated/fields-v1';
import type { ChangeGuard } from '../commands/commands';
import { blob, convertedField, recordCodec, optionalFlag, validatedField } from './message-codec';
import { WireReader, WireType, type WireWriter } from './wire';

export const CHANGE_ID_BYTES = 16;
export const CHANGE_DIGEST_BYTES = 8;

const GUARD_CODEC = recordCodec<ChangeGuard>(ChangeGuardField, {
  key: convertedField(
    validatedField(blob, ({ length }) => length === 0 || length === CHANGE_ID_BYTES + CHANGE_DIGEST_BYTES),
    (key) => Buffer.from(key ?? '', 'base64'),
    (bytes) => bytes.toString('base64') || undefined,
  ),
  obeysLocks: optionalFlag,
  keepsLimits: optionalFlag,
});

const reader = new WireReader();

export function writeGuard(out: WireWriter, guard: ChangeGuard | undefined): void {
  if (guard) out.message(GUARD_FIELD, GUARD_CODEC.encode(guard));
}

/** Returns the guard with which a command begins, and the position of the command's other fields. */
export function readGuard(
  bytes: Uint8Array,
  start: number,
  end: number,
): { readonly guard: ChangeGuard; readonly next: number } | undefined {
  reader.reset(bytes, start, end);
  if (!reader.next() || reader.field !== GUARD_FIELD || reader.type !== WireType.BYTES) return undefined;
  const next = reader.start + reader.length;
  const guard = GUARD_CODEC.decode(bytes.subarray(reader.start, next));
  return guard && { guard, next };
}

/** Returns the key of the note that shows that a change was made. */
export function noteKeyOfChange(key: string): Uint32Array {
  const bytes = Buffer.from(key, 'base64');
  return Uint32Array.from([0, 4, 8, 12], (at) => bytes.readUInt32LE(at));
}
