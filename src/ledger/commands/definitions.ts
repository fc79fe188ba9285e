/**
 * The one definition of each command. The client shares this table, so the rule that applies a command is in a second
 * exhaustive table, in ../command-rules.ts.
 */
import { LogRecordField } from '../../proto/generated/fields-v1';
import {
  CLOSE_PERIOD_CODEC,
  isLedgerZone,
  SEAL_PERIOD_CODEC,
  SET_CHART_CODEC,
  SET_TIME_ZONE_CODEC,
} from '../accounting/accounting-codec';
import { decodeLabelTransfer, encodeLabelTransfer } from '../labels/label-transfer-codec';
import { METADATA_CODECS } from '../metadata/metadata-codecs';
import { decodeSplit, writeSplit } from '../splits/split-codec';
import { AccessSet, Use } from './access-set';
import { OPEN_ACCOUNT_CODEC, UPDATE_ACCOUNT_CODEC } from '../codecs/account-codec';
import { decodeClaim, encodeClaim } from '../codecs/claim-codec';
import { type Command, type ReferringCommand, type TransferCommand } from './commands';
import {
  type CommandCodec,
  balanceLimit,
  bool,
  commandCodec,
  optional,
  optionalFlag,
  text,
  uint,
  validatedField,
} from '../codecs/message-codec';
import { APPLY_ROUND_CODEC, COMMIT_ROUND_CODEC, LOCK_ROWS_CODEC } from '../codecs/round-codec';
import {
  CHECK_CROSSING_CODEC,
  FINISH_CROSSINGS_CODEC,
  RESOLVE_CROSSING_CODEC,
  SETTLE_CROSSING_CODEC,
  decodeDecision,
  decodeEncodedStep,
  withDecodedTransfer,
  writeCrossTransferCommand,
} from '../codecs/step-codec';
import { decodeTransferCommand, writeTransfer } from '../codecs/transfer-command-codec';
import { type WireWriter } from '../codecs/wire';
import { readGuard, writeGuard } from '../codecs/guard-codec';
import {
  versionOfChart,
  versionOfDecision,
  versionOfLabelChange,
  versionOfLedger,
  versionOfOpening,
  versionOfResolution,
  versionOfSettlement,
  versionOfSplit,
  versionOfTransfer,
  versionOfUpdate,
  versionOfWebhookUpdate,
} from './field-versions';
import { LEDGER_ZONES_VERSION, CHANGE_KEYS_VERSION } from './versions';

type Kind = Command['kind'];
export type CommandOf<K extends Kind> = Extract<Command, { readonly kind: K }>;

/** The commands that are only valid in system batches. */
export type SystemKind = keyof typeof METADATA_CODECS | 'set_dedup_age' | 'use_placement_keys' | 'claim_id';

interface Format<C> {
  /** The number of the command's field in `ledger.v1.LogRecord`. */
  readonly field: number;
  readonly write: (out: WireWriter, command: C) => void;
  /** Returns undefined if the command is malformed. */
  readonly decode: (bytes: Uint8Array, start: number, end: number) => Command | undefined;
}

interface Definition<C> extends Format<C> {
  /** The first rules version that has the command. */
  readonly since: number;
  /** Returns the lowest rules version that accepts the command with the fields that it has. */
  readonly versionOf: (command: C) => number;
  /** The kind of batch that the command is valid in. System records have no offsets, and consumers do not see them. */
  readonly batch: 'records' | 'system' | 'any';
  /** Adds what the command reads or changes. Undefined if it touches no account and no id. */
  readonly access: ((command: C, set: AccessSet) => void) | undefined;
}

/** @param version the first version of the command, and the function that knows the versions of its later fields */
function define<C extends Command>(
  { field, write, decode }: Format<C>,
  version: number | readonly [since: number, ofFields: (command: C) => number],
  batch: Definition<C>['batch'],
  access?: Definition<C>['access'],
): Definition<C> {
  const [since, ofFields] = typeof version === 'number' ? [version] : version;
  const versionOf = (command: C): number =>
    Math.max(since, ofFields?.(command) ?? 0, command.guard ? CHANGE_KEYS_VERSION : 0);
  return { field, write, decode, since, versionOf, batch, access };
}

function encoded<C>(field: number, encode: (command: C) => Buffer, decode: Format<C>['decode']): Format<C> {
  return { field, write: (out, command) => out.raw(encode(command)), decode };
}

function generic<K extends Kind>({ field, encode, decode }: CommandCodec<K>): Format<CommandOf<K>> {
  return encoded(field, encode, (bytes, start, end) => decode(bytes.subarray(start, end)));
}

/** Adds the field `guard` to a format. */
function guarded<C extends Command>({ field, write, decode }: Format<C>): Format<C> {
  return {
    field,
    write: (out, command) => {
      writeGuard(out, command.guard);
      write(out, command);
    },
    decode: (bytes, start, end) => {
      const found = readGuard(bytes, start, end);
      const command = decode(bytes, found?.next ?? start, end);
      return command && found ? { ...command, guard: found.guard } : command;
    },
  };
}

function step<C extends Parameters<typeof writeCrossTransferCommand>[1]>(
  field: number,
  decode: Format<C>['decode'] = (...range) => withDecodedTransfer(decodeEncodedStep(field, ...range)),
): Format<C> {
  return { field, write: writeCrossTransferCommand, decode };
}

const accessTransfer = (command: TransferCommand | ReferringCommand, set: AccessSet): void => set.addTransfer(command);
const accessEverything = (_: Command, set: AccessSet): void => void (set.isGlobal = true);

const TRANSFER = define(
  { field: LogRecordField.TRANSFER, write: writeTransfer, decode: decodeTransferCommand },
  [1, versionOfTransfer],
  'any',
  accessTransfer,
);

const DEFINITIONS: { readonly [K in Kind]: Definition<CommandOf<K>> } = {
  transfer: TRANSFER,
  refer: TRANSFER,
  split: define(
    { field: LogRecordField.SPLIT, write: writeSplit, decode: decodeSplit },
    [4, versionOfSplit],
    'records',
    (split, set) => set.addSplit(split),
  ),
  label_transfer: define(
    guarded(encoded(LogRecordField.LABEL_TRANSFER, encodeLabelTransfer, decodeLabelTransfer)),
    [4, versionOfLabelChange],
    'any',
    ({ id }, set) => set.addReference('label', id),
  ),
  open_account: define(guarded(generic(OPEN_ACCOUNT_CODEC)), [1, versionOfOpening], 'any', (opening, set) =>
    set.addOpening(opening),
  ),
  update_account: define(guarded(generic(UPDATE_ACCOUNT_CODEC)), [1, versionOfUpdate], 'any', (update, set) =>
    set.addUpdate(update),
  ),
  // The state chooses the hold, and skips holds that are locked.
  expire_hold: define(generic(commandCodec('expire_hold', {})), 1, 'any'),
  create_ledger: define(
    generic(
      commandCodec('create_ledger', {
        code: text,
        scale: uint,
        autoOpen: bool,
        rounding: uint,
        defaultMinBalance: balanceLimit,
        defaultMaxBalance: balanceLimit,
        timeZone: optional(
          validatedField(text, (name) => name === '' || isLedgerZone(name)),
          '',
        ),
      }),
    ),
    [1, versionOfLedger],
    'any',
  ),
  set_dedup_age: define(
    generic(commandCodec('set_dedup_age', { ageMs: validatedField(uint, (ms) => Number.isSafeInteger(ms * 1000)) })),
    1,
    'system',
  ),
  use_placement_keys: define(generic(commandCodec('use_placement_keys', { placesIds: optionalFlag })), 4, 'system'),

  // The projection needs the outcomes of these commands.
  set_chart: define(guarded(generic(SET_CHART_CODEC)), [4, versionOfChart], 'records', accessEverything),
  close_period: define(generic(CLOSE_PERIOD_CODEC), 4, 'records', accessEverything),
  seal_period: define(generic(SEAL_PERIOD_CODEC), 4, 'records'),
  set_time_zone: define(guarded(generic(SET_TIME_ZONE_CODEC)), LEDGER_ZONES_VERSION, 'records'),

  claim_id: define(
    encoded(LogRecordField.CLAIM_ID, encodeClaim, decodeClaim),
    4,
    'system',
    ({ id }, set) => void set.ids.push(id),
  ),
  // Backups need the offsets of the following commands, to find a consistent cut across the partitions.
  lock_rows: define(generic(LOCK_ROWS_CODEC), 5, 'records'),
  commit_round: define(generic(COMMIT_ROUND_CODEC), 5, 'records'),
  apply_round: define(generic(APPLY_ROUND_CODEC), 5, 'records'),
  start_crossing: define(step(LogRecordField.START_CROSSING), 3, 'records', ({ transfer }, set) =>
    set.addTransfer(transfer),
  ),
  reserve_crossing: define(step(LogRecordField.RESERVE_CROSSING), 3, 'records', ({ transfer }, set) =>
    set.addAccount(transfer.credit, Use.CREDIT),
  ),
  decide_crossing: define(step(LogRecordField.DECIDE_CROSSING, decodeDecision), [3, versionOfDecision], 'records'),
  settle_crossing: define(generic(SETTLE_CROSSING_CODEC), [3, versionOfSettlement], 'records'),
  resolve_crossing: define(generic(RESOLVE_CROSSING_CODEC), [3, versionOfResolution], 'records', ({ transfer }, set) =>
    set.addAccount(transfer?.credit, Use.UNCHECKED),
  ),
  finish_crossings: define(generic(FINISH_CROSSINGS_CODEC), 3, 'records'),
  check_crossing: define(generic(CHECK_CROSSING_CODEC), 4, 'records'),

  create_access_key: define(guarded(generic(METADATA_CODECS.create_access_key)), 3, 'system'),
  revoke_access_key: define(guarded(generic(METADATA_CODECS.revoke_access_key)), 3, 'system'),
  set_access_policy: define(guarded(generic(METADATA_CODECS.set_access_policy)), 3, 'system'),
  create_stream: define(guarded(generic(METADATA_CODECS.create_stream)), 3, 'system'),
  delete_stream: define(guarded(generic(METADATA_CODECS.delete_stream)), 3, 'system'),
  place_group: define(generic(METADATA_CODECS.place_group), 3, 'system'),
  commit_positions: define(guarded(generic(METADATA_CODECS.commit_positions)), 3, 'system'),
  create_webhook: define(guarded(generic(METADATA_CODECS.create_webhook)), 3, 'system'),
  update_webhook: define(guarded(generic(METADATA_CODECS.update_webhook)), [7, versionOfWebhookUpdate], 'system'),
  delete_webhook: define(guarded(generic(METADATA_CODECS.delete_webhook)), 3, 'system'),
  report_webhook: define(guarded(generic(METADATA_CODECS.report_webhook)), 3, 'system'),
  rotate_webhook_secret: define(guarded(generic(METADATA_CODECS.rotate_webhook_secret)), 4, 'system'),
  update_consumer: define(guarded(generic(METADATA_CODECS.update_consumer)), 10, 'system'),
  delete_consumer: define(guarded(generic(METADATA_CODECS.delete_consumer)), 4, 'system'),
  set_replication: define(guarded(generic(METADATA_CODECS.set_replication)), 4, 'system'),
};

export const COMMAND_KINDS = Object.keys(DEFINITIONS) as readonly Kind[];

const DEFINITIONS_BY_FIELD: (Definition<Command> | undefined)[] = [];
for (const definition of COMMAND_KINDS.map(definitionOf)) DEFINITIONS_BY_FIELD[definition.field] = definition;

export function definitionOf(kind: Kind): Definition<Command> {
  return DEFINITIONS[kind] as Definition<Command>;
}

export function definitionOfField(field: number): Definition<Command> | undefined {
  return DEFINITIONS_BY_FIELD[field];
}

/** Returns the lowest rules version that accepts the command. Older rules refuse it as malformed. */
export function versionOf(command: Command): number {
  return definitionOf(command.kind).versionOf(command);
}

/** Returns the access set of a request, which is one command or all records of a transaction or a split. */
export function accessOf(commands: readonly Command[]): AccessSet {
  const set = new AccessSet();
  for (const command of commands) definitionOf(command.kind).access?.(command, set);
  return set;
}

/** Returns the size of the transaction or split that starts with this command, or 0 if the command starts neither. */
export function unitSize(command: Command | undefined): number {
  if (command?.kind === 'split') return command.index === 0 ? command.size : 0;
  if (command?.kind !== 'transfer' && command?.kind !== 'refer' && command?.kind !== 'label_transfer') return 0;
  return command.group?.index === 0 ? command.group.size : 0;
}

/**
 * Whether a command of this kind is allowed under the rules version and in this kind of record. If not, it is malformed.
 * @param offset the record's offset, which is negative for a system record
 */
export function meetsRequirements(kind: Kind, rulesVersion: number, offset: number): boolean {
  const { since, batch } = DEFINITIONS[kind];
  return rulesVersion >= since && (batch === 'any' || (batch === 'system') === offset < 0);
}

/** Whether commands of this kind are only valid in system batches, which have no offsets. */
export function isSystemCommand(kind: Kind): boolean {
  return DEFINITIONS[kind].batch === 'system';
}
