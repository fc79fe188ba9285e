import { isUtf8 } from 'node:buffer';
import { decodeLedgerRecord } from '../client/streams/ledger-record';

/** Record type of ledger records. */
export const LEDGER_RECORD_TYPE = 1;

/** Returns the JSON form of a record's value, which is the same in all commands. */
export function recordJson(type: number, value: Buffer, key?: Buffer): object {
  if (type === LEDGER_RECORD_TYPE) return { record: decodeLedgerRecord(value) };
  return { ...(key && key.length > 0 && bytesJson('key', key)), ...bytesJson('value', value) };
}

function bytesJson(name: string, bytes: Buffer): object {
  return isUtf8(bytes) ? { [name]: bytes.toString('utf8') } : { [`${name}Base64`]: bytes.toString('base64') };
}
