/** Encodes and decodes `ledger.v1.SetChart`, `ClosePeriod` and `SealPeriod` (proto/ledger/v1/record.proto). */
import { i128FromBytes, i128ToBytes } from '../commands/amounts';
import { MessageFields } from '../commands/message-fields';
import { WireWriter } from '../commands/wire';
import {
  type AccountingCommand,
  type ClosePeriodCommand,
  type SealPeriodCommand,
  type SetChartCommand,
} from './accounting-commands';
import { ACCOUNT_TYPES, type ChartEntry } from './chart';

/** Field numbers of these commands in LogRecord. */
const FIELDS = { set_chart: 60, close_period: 61, seal_period: 62 } as const;
const AMOUNT_BYTES = 16;
const TOTAL = /^-?\d{1,60}$/;

export function isAccountingField(field: number): boolean {
  return field >= FIELDS.set_chart && field <= FIELDS.seal_period;
}

/** Adds the command to a LogRecord. */
export function writeAccountingCommand(record: WireWriter, command: AccountingCommand): void {
  record.message(FIELDS[command.kind], encodeAccountingCommand(command));
}

/** Returns undefined if the command is malformed. */
export function readAccountingCommand(field: number, bytes: Uint8Array): AccountingCommand | undefined {
  if (field === FIELDS.set_chart) return decodeSetChart(bytes);
  return field === FIELDS.close_period ? decodeClosePeriod(bytes) : decodeSealPeriod(bytes);
}

export function encodeAccountingCommand(command: AccountingCommand): Buffer {
  const out = new WireWriter();
  out.string(1, command.ledger);
  if (command.kind === 'set_chart') {
    out.bool(2, command.strict);
    for (const entry of command.entries) out.message(3, encodeEntry(entry));
    out.uint(4, command.revision);
  } else if (command.kind === 'close_period') {
    out.uint(2, command.before);
    out.bytes(3, command.salt);
  } else {
    out.uint(2, command.before);
    out.bytes(3, command.root);
    out.uint(4, command.accounts);
    // A total over many accounts can exceed 128 bits, so it is written as text.
    for (const total of command.totals) out.string(5, String(total));
  }
  return out.finish();
}

function encodeEntry({ pattern, type, autoOpen, defaultMinBalance, defaultMaxBalance }: ChartEntry): Buffer {
  const out = new WireWriter();
  out.string(1, pattern);
  out.uint(2, ACCOUNT_TYPES.indexOf(type) + 1);
  out.bool(3, autoOpen);
  if (defaultMinBalance !== undefined) out.bytes(4, i128ToBytes(defaultMinBalance));
  if (defaultMaxBalance !== undefined) out.bytes(5, i128ToBytes(defaultMaxBalance));
  return out.finish();
}

/** Reads a message whose first field is a string. Returns undefined if the message is malformed. */
function readMessage(bytes: Uint8Array, types: string): MessageFields | undefined {
  const message = new MessageFields();
  return message.read(bytes, 0, bytes.length, types) && message.isText(1) ? message : undefined;
}

export function decodeSetChart(bytes: Uint8Array): SetChartCommand | undefined {
  const message = readMessage(bytes, 'bnbn');
  if (!message?.areSafeIntegers(4)) return undefined;
  const entries = message.all(3).map(decodeEntry);
  if (!entries.every((entry) => entry !== undefined)) return undefined;
  const strict = message.number(2) !== 0;
  return { kind: 'set_chart', ledger: message.text(1), strict, entries, revision: message.number(4) };
}

function decodeEntry(bytes: Uint8Array): ChartEntry | undefined {
  const message = readMessage(bytes, 'bnnbb');
  const type = message && ACCOUNT_TYPES[message.number(2) - 1];
  if (!message || !type) return undefined;
  const limits = [message.bytes(4), message.bytes(5)];
  if (limits.some(({ length }) => length !== 0 && length !== AMOUNT_BYTES)) return undefined;
  const [defaultMinBalance, defaultMaxBalance] = limits.map((limit) =>
    limit.length === 0 ? undefined : i128FromBytes(limit),
  );
  return { pattern: message.text(1), type, autoOpen: message.number(3) !== 0, defaultMinBalance, defaultMaxBalance };
}

export function decodeClosePeriod(bytes: Uint8Array): ClosePeriodCommand | undefined {
  const message = readMessage(bytes, 'bnb');
  if (!message?.areSafeIntegers(2)) return undefined;
  return { kind: 'close_period', ledger: message.text(1), before: message.number(2), salt: message.bytes(3) };
}

export function decodeSealPeriod(bytes: Uint8Array): SealPeriodCommand | undefined {
  const message = readMessage(bytes, 'bnbnb');
  const totals = message?.allTexts(5);
  if (!message?.areSafeIntegers(2, 4) || !totals?.every((total) => TOTAL.test(total))) return undefined;
  return {
    kind: 'seal_period',
    ledger: message.text(1),
    before: message.number(2),
    root: message.bytes(3),
    accounts: message.number(4),
    totals: totals.map(BigInt),
  };
}
