import { once } from 'node:events';
import type { Command } from 'commander';
import { decodeLedgerRecord, type LedgerRecord } from '../../client/streams/ledger-record';
import { NodeFiles } from '../../platform/node-files';
import { OptionError } from '../../node/config/units';
import { type DumpedEntry, type DumpedRecord, type DumpItem, dumpLog } from '../../offline/dump';
import { withDirectoryLock } from '../../offline/locked-directory';
import { REDACTED, redactUrl } from '../../platform/redact';
import { StartupError } from '../../platform/startup-error';
import { groupFolder } from '../../raft/stable/group-folders';
import { timeText } from '../ledger/output';
import { LEDGER_RECORD_TYPE, recordJson } from '../record-json';
import { addOutputOptions, type OutputOptions, Printer } from './printer';
import { ProgressBar } from './progress-bar';

const EXIT_DAMAGED = 1;
const KINDS = ['records', 'no-op', 'configuration', 'system', 'version'];
/** Maximum length of a printed value. Longer values are truncated, except in JSON output. */
const MAX_VALUE_CHARACTERS = 200;
const SECRET_FIELDS = ['secret', 'hash', 'bytes'];

interface DumpCommandOptions extends OutputOptions {
  readonly dataDir: string;
  readonly from: number;
  readonly group: number;
  readonly showSecrets: boolean;
}

export function addDumpCommand(program: Command): void {
  const command = program
    .command('dump')
    .description('print the log of a stopped node: every batch and record, with its outcome')
    .requiredOption('--data-dir <DIR>', 'the data directory')
    .option('--from <OFFSET>', 'first offset to print', offsetOf, 0)
    .option(
      '--group <NUMBER>',
      'Raft group to print: 0 is the ledger, and the others are further partitions or streams',
      groupOf,
      0,
    )
    .option('--show-secrets', 'also print the secrets and full URLs of webhooks, and the hashes of access keys', false);
  addOutputOptions(command).action((options: DumpCommandOptions) => dump(options));
}

async function dump({ dataDir, from, group, showSecrets, ...output }: DumpCommandOptions): Promise<void> {
  const printer = new Printer(output);
  // No progress is needed if the entries themselves are printed to the terminal.
  const bar = new ProgressBar(output.quiet === true || process.stdout.isTTY ? undefined : process.stderr);
  await withDirectoryLock(dataDir, async () => {
    if (!(await new NodeFiles().exists(groupFolder(dataDir, group)))) {
      throw new StartupError(`${dataDir} has no group ${group}; see its folder "groups"`, 2);
    }
    for await (const item of dumpLog({ dataDir, from, group, files: new NodeFiles() })) {
      print(printer, item, showSecrets);
      if (item.kind === 'entry') bar.showText(`entry ${item.header.index}`);
      if (item.kind === 'damage') process.exitCode = EXIT_DAMAGED;
      // Respect backpressure, because the reader of the output may be slower than the disk.
      if (process.stdout.writableNeedDrain) await once(process.stdout, 'drain');
    }
  });
  bar.clear();
}

function groupOf(value: string): number {
  if (/^\d{1,9}$/.test(value)) return Number(value);
  throw new OptionError(`--group: "${value}" is not the number of a group`);
}

function offsetOf(value: string): number {
  const offset = /^\d{1,16}$/.test(value) ? Number(value) : Number.NaN;
  if (Number.isSafeInteger(offset)) return offset;
  throw new OptionError(`--from: "${value}" is not an offset; write a whole number`);
}

function print(printer: Printer, item: DumpItem, showSecrets: boolean): void {
  switch (item.kind) {
    case 'segment':
      return printer.print({ type: 'segment', file: item.path }, `segment ${item.path}`);
    case 'entry':
      return printEntry(printer, item);
    case 'record':
      return printRecord(printer, item, showSecrets);
    default:
      return printer.finding(item);
  }
}

function printEntry(printer: Printer, { header, file, position, configuration, version }: DumpedEntry): void {
  const { index, term, baseOffset, count, time, commitIndex, length, hash } = header;
  const kind = KINDS[header.kind] ?? String(header.kind);
  const parts = [
    `entry ${index} term ${term} ${timeText(time)} ${kind}`,
    ...(count > 0 ? [`offsets ${baseOffset} to ${baseOffset + count - 1}`] : []),
    `committed ${commitIndex}`,
    `${length} bytes at ${position}`,
    ...(configuration ? [JSON.stringify(configuration)] : []),
    ...(version === undefined ? [] : [`rules ${version}`]),
  ];
  const fields = { index, term, kind, baseOffset, count, time, commitIndex, file, position, bytes: length };
  printer.print({ type: 'entry', ...fields, hash: hash.toString('hex'), configuration, version }, parts.join('  '));
}

function printRecord(printer: Printer, item: DumpedRecord, showSecrets: boolean): void {
  const { index, offset, subject, type, value, produced } = item;
  const decoded = type === LEDGER_RECORD_TYPE ? decodeLedgerRecord(value) : undefined;
  const record = decoded && offset === undefined && !showSecrets ? withoutSecrets(decoded) : decoded;
  const offsetLabel = offset === undefined ? 'system' : String(offset);
  const document = {
    type: 'record',
    offset,
    index,
    recordType: type,
    ...(subject !== '' && { subject }),
    ...(record ? { record } : recordJson(type, value, produced?.key)),
    ...(produced && producedJson(produced)),
  };
  printer.print(document, `  ${offsetLabel.padStart(8)}  ${record ? ledgerText(record) : valueText(value)}`);
}

/**
 * Redacts the secrets in a system record. Other kinds of record contain no secrets, but the raw bytes of an undecodable
 * record may.
 */
function withoutSecrets(record: LedgerRecord): LedgerRecord {
  const fields = { ...record.fields };
  for (const name of SECRET_FIELDS) if (name in fields) fields[name] = REDACTED;
  if (typeof fields['url'] === 'string') fields['url'] = redactUrl(fields['url']);
  return { ...record, fields };
}

function producedJson({ producer, idempotencyKey }: NonNullable<DumpedRecord['produced']>): object {
  return {
    ...(producer && { producer: { ...producer, id: String(producer.id) } }),
    ...(idempotencyKey !== '' && { idempotencyKey }),
  };
}

function ledgerText({ command, fields, outcome, ...labels }: LedgerRecord): string {
  const labelText = Object.entries(labels).map(([name, value]) => ` ${name}=${JSON.stringify(value)}`);
  return `${command} ${formatFields(fields)}${labelText.join('')}${outcome ? `  →  ${formatFields(outcome)}` : ''}`;
}

/** Formats fields as `name=value`. Omits empty fields, because most transfers use only a few. */
function formatFields(fields: Readonly<Record<string, string | number | boolean>>): string {
  const nonEmptyFields = Object.entries(fields).filter(([, value]) => value !== '' && value !== false && value !== '0');
  return nonEmptyFields
    .map(([name, value]) => `${name}=${typeof value === 'string' ? JSON.stringify(value) : value}`)
    .join(' ');
}

function valueText(value: Buffer): string {
  const text = JSON.stringify(value.toString('utf8', 0, 4 * MAX_VALUE_CHARACTERS));
  const shownText = value.length > MAX_VALUE_CHARACTERS ? `${text.slice(0, MAX_VALUE_CHARACTERS)}… ` : `${text} `;
  return `${shownText}(${value.length} bytes)`;
}
