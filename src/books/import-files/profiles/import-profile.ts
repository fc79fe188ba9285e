/** Settings that describe how to parse a file. They come from flags or from a profile. */
import { z } from 'zod';
import { UsageError } from '../../../errors/command-errors';
import { type DecimalMark } from '../formats/amount-format';
import { columnName, type MappingRules } from './column-mapping';
import { DATE_ORDERS } from '../formats/date-format';
import { LABEL_PREFIX } from '../row-values';
import { DIRECTIONS, SIGNS, STATUS_CHOICES } from '../statement/words';
import { parse } from 'yaml';
import { messageOf } from '../../../platform/error-text';

export const ROW_ORDERS = ['oldest-first', 'newest-first'] as const;
export const COPIES_CHOICES = ['skip', 'take'] as const;
export type CopiesChoice = (typeof COPIES_CHOICES)[number];

/** A number of decimal places, or that of each row's ledger. */
export const MINOR_UNITS_PATTERN = /^(?:\d|1[0-8]|ledger)$/;

const texts = z.record(z.string(), z.union([z.string(), z.array(z.string()).min(1)]));
const booleanSchema = z.stringbool({ truthy: ['true'], falsy: ['false'] });

/**
 * Schema of a profile. Its keys are the flag names. `derive-ids` is excluded, because a namespace applies to only one
 * file.
 */
export const PROFILE_SCHEMA = z.strictObject({
  description: z.string().optional(),
  kind: z.enum(['accounts', 'transfers', 'entries']).optional(),
  ledger: z.string().optional(),
  encoding: z.string().optional(),
  decimal: z.enum(['point', 'comma'] satisfies DecimalMark[]).optional(),
  'minor-units': z.string().regex(MINOR_UNITS_PATTERN).optional(),
  copies: z.enum(COPIES_CHOICES).optional(),
  'clearing-account': z.string().min(1).optional(),
  dates: z.enum(DATE_ORDERS).optional(),
  'time-zone': z.string().optional(),
  quotes: z.enum(['csv', 'none']).optional(),
  charges: z.enum(SIGNS).optional(),
  credits: z.enum(SIGNS).optional(),
  order: z.enum(ROW_ORDERS).optional(),
  columns: z.string().optional(),
  'ignore-columns': z.union([booleanSchema, z.array(z.string())]).optional(),
  'ignore-balances': booleanSchema.optional(),
  'omit-descriptions': booleanSchema.optional(),
  unused: z.union([z.string(), z.array(z.string())]).optional(),
  'own-account': z.string().optional(),
  map: texts.optional(),
  set: z.record(z.string(), z.string()).optional(),
  label: z.record(z.string(), z.string()).optional(),
  only: texts.optional(),
  skip: texts.optional(),
  direction: z.record(z.string(), z.enum(DIRECTIONS)).optional(),
  status: z.record(z.string(), z.enum(STATUS_CHOICES)).optional(),
});

export type ImportProfile = Readonly<z.infer<typeof PROFILE_SCHEMA>>;
type TextsByKey = NonNullable<ImportProfile['map']>;

/** Splits a comma-separated list of column names. A trailing comma makes the column optional. */
export function splitNames(list: string): string[] {
  return list.split(',').map((name) => name.trim());
}

/** The columns that `--ignore-columns` declares unused. They only say who paid, and what for. */
export const DESCRIPTIVE_TITLES = splitNames(`Description, Memo, Note, Notes, Comment, Remarks, Message, Subject, Label,
  Reference, Name, Payee, Payer, Counterparty, Counter Party, Beneficiary, Merchant, Partner, Partner Name, Customer, Email,
  Address, City, Country, Branch, Sort Code, BIC, Check Number, Cheque Number, Invoice Number, Psp Reference, Détail,
  Auftraggeber*, Empfänger*, Begünstigter*, Beguenstigter*, Name Zahlungsbeteiligter, Naam*, Nom, Nombre, Nome`);

/**
 * Fields that express the same information in different ways. If a flag maps one of these fields, the profile's
 * mappings of the alternative fields are removed.
 */
const ALTERNATIVE_FIELDS: Readonly<Record<string, readonly string[]>> = {
  amount: ['debit', 'credit', 'included_fee', 'other_fee', 'total_fee', 'gross'],
  effective_time: ['time_zone', 'booking_time', 'booking_zone'],
  debit: ['amount'],
  credit: ['amount'],
  balance: ['owed'],
  owed: ['balance'],
};

/** Returns the fields of the profile that the flags override. */
function replacedFields(profile: ImportProfile, flags: ImportProfile): ReadonlySet<string> {
  const mappedColumnsByField = new Map(
    Object.entries(flags.map ?? {}).map(([field, names]) => [columnName(field), listOf(names).map(columnName)]),
  );
  const replacedFieldNames = [...mappedColumnsByField.keys()].flatMap((field) => [
    field,
    ...(ALTERNATIVE_FIELDS[field] ?? []),
  ]);
  // If the amount is mapped to the net column, the fee has already been deducted from the amount.
  const isAmountNet = listOf(profile.map?.['net'] ?? []).some((name) =>
    mappedColumnsByField.get('amount')?.includes(columnName(name)),
  );
  const ownAccountFields = flags['own-account'] === undefined ? [] : ['own_account'];
  return new Set([
    ...replacedFieldNames,
    ...Object.keys(flags.set ?? {}).map(columnName),
    ...(isAmountNet ? ['fee'] : []),
    ...ownAccountFields,
  ]);
}

/**
 * Merges flags into a profile. In `map` and `set`, the flags override the profile field by field. In `only` and `skip`,
 * they override it column by column.
 */
export function withFlags(profile: ImportProfile, flags: ImportProfile): ImportProfile {
  const replacedFieldNames = replacedFields(profile, flags);
  const withoutReplacedFields = <T>(record: Readonly<Record<string, T>> = {}): Record<string, T> =>
    Object.fromEntries(Object.entries(record).filter(([field]) => !replacedFieldNames.has(columnName(field))));
  // The same column cannot provide both the debits and the credits.
  const claimedColumns = ['debit', 'credit'].flatMap((field) => listOf(flags.map?.[field] ?? [])).map(columnName);
  const map = Object.entries(withoutReplacedFields(profile.map)).map(([field, names]) => {
    const mayConflict = (field === 'debit' || field === 'credit') && claimedColumns.length > 0;
    return [
      field,
      mayConflict ? listOf(names).filter((name) => !claimedColumns.includes(columnName(name))) : names,
    ] as const;
  });
  // An option that replaces a field of the profile has decided against the profile's columns for it.
  const replacedTitles = Object.entries(profile.map ?? {}).flatMap(([field, names]) =>
    replacedFieldNames.has(columnName(field)) ? listOf(names).filter((name) => name !== '') : [],
  );
  // The advised command can declare a column unused that the user then chooses for one of its gaps.
  const named = namedColumns(mappingOf(flags));
  const unused = listOf(flags.unused ?? []).filter((name) => !named.has(columnName(name)));
  const merged = {
    ...profile,
    ...flags,
    'own-account': flags['own-account'] ?? (replacedFieldNames.has('own_account') ? undefined : profile['own-account']),
    map: { ...Object.fromEntries(map), ...flags.map },
    set: { ...withoutReplacedFields(profile.set), ...flags.set },
    label: { ...profile.label, ...flags.label },
    direction: { ...profile.direction, ...flags.direction },
    status: { ...profile.status, ...flags.status },
    only: { ...profile.only, ...flags.only },
    skip: { ...profile.skip, ...flags.skip },
    unused: [...listOf(profile.unused ?? []), ...unused],
    'ignore-columns': [...new Set([...ignoredTitlesOf(profile), ...ignoredTitlesOf(flags), ...replacedTitles])],
  };
  const isEmpty = (value: unknown): boolean => typeof value === 'object' && Object.keys(value as object).length === 0;
  return Object.fromEntries(Object.entries(merged).filter(([, value]) => value !== undefined && !isEmpty(value)));
}

/**
 * Builds the profile for a CAMT.053, MT940 or OFX file. A named profile describes the columns of a CSV export, so only
 * its accounts, ledger, time zone, `ignore-balances` and `omit-descriptions` apply here.
 * @param table the profile for the intermediate table that such files are converted to
 */
export function profileForBankFile(table: ImportProfile, named: ImportProfile, flags: ImportProfile): ImportProfile {
  const unsupportedFlag = (
    ['decimal', 'dates', 'quotes', 'columns', 'charges', 'credits', 'minor-units'] as const
  ).find((key) => flags[key]);
  if (unsupportedFlag !== undefined)
    throw new UsageError(`import: --${unsupportedFlag} is for CSV; the format of this file decides that`);
  const keptOptions = Object.entries(named).filter(([key]) =>
    ['ledger', 'time-zone', 'own-account', 'ignore-balances', 'omit-descriptions'].includes(key),
  );
  const counterAccount = named.set?.['counter_account'];
  const set = { ...table.set, ...(counterAccount === undefined ? {} : { counter_account: counterAccount }) };
  return withFlags({ ...table, ...Object.fromEntries(keptOptions), set }, flags);
}

export function mappingOf(profile: ImportProfile): MappingRules {
  const ownAccount = profile['own-account'];
  const set = Object.entries(profile.set ?? {}).map(([field, text]) => [columnName(field), text] as const);
  for (const [key, text] of Object.entries(profile.label ?? {})) set.push([LABEL_PREFIX + key, text]);
  const map = Object.entries(profile.map ?? {});
  return {
    map: new Map(
      map.map(([field, columns]) => [
        columnName(field),
        listOf(columns)
          .map(columnName)
          .filter((name) => name !== ''),
      ]),
    ),
    optional: new Set(map.filter(([, columns]) => listOf(columns).includes('')).map(([field]) => columnName(field))),
    set: new Map(ownAccount === undefined ? set : [...set, ['own_account', ownAccount]]),
    only: conditionsOf(profile.only),
    skip: conditionsOf(profile.skip),
    ignored: ignoredTitlesOf(profile).map(columnName),
    omitsDescriptions: profile['omit-descriptions'] === true,
    unused: listOf(profile.unused ?? []).map(columnName),
  };
}

const TABLE_ONLY_OPTIONS = [
  'decimal',
  'dates',
  'label',
  'quotes',
  'charges',
  'columns',
  'ignore-columns',
  'ignore-balances',
  'own-account',
  'map',
  'set',
  'only',
  'skip',
] satisfies (keyof ImportProfile)[];

export function rejectTableOptions(profile: ImportProfile): void {
  if (profile.kind === 'entries') throw new UsageError('import: journal entries must be a table, and the file is JSON');
  const unsupportedFlag = TABLE_ONLY_OPTIONS.find((key) => profile[key] !== undefined && profile[key] !== false);
  if (unsupportedFlag !== undefined)
    throw new UsageError(`import: --${unsupportedFlag} is for tables, and the file is JSON`);
}

/** Returns every column that the rules refer to, including the columns in `{Column}` placeholders. */
export function namedColumns({ map, set, only, skip }: MappingRules): ReadonlySet<string> {
  const placeholders = [...set.values()].flatMap((text) =>
    [...text.matchAll(/\{([^{}]*)\}/g)].map(([, name = '']) => name),
  );
  const named = placeholders.flatMap((names) => names.split('|')).map(columnName);
  return new Set([...[...map.values()].flat(), ...only.keys(), ...skip.keys(), ...named]);
}

function ignoredTitlesOf({ 'ignore-columns': titles = false }: ImportProfile): readonly string[] {
  return titles === true ? DESCRIPTIVE_TITLES : titles || [];
}

function conditionsOf(texts: TextsByKey = {}): ReadonlyMap<string, readonly string[]> {
  return new Map(Object.entries(texts).map(([column, values]) => [columnName(column), listOf(values)]));
}

function listOf(value: string | readonly string[]): readonly string[] {
  return typeof value === 'string' ? [value] : value;
}

/**
 * Parses a profile that is written in YAML or JSON.
 * @param source the name of the profile in error messages
 */
export function parseProfile(text: string, source: string): ImportProfile {
  let value: unknown;
  try {
    // The failsafe schema keeps every scalar as a string, so that 0012 is not converted to a number.
    value = parse(text, { schema: 'failsafe' }) ?? {};
  } catch (error) {
    throw new UsageError(`${source} is not valid YAML: ${messageOf(error)}`);
  }
  const parsed = PROFILE_SCHEMA.safeParse(value);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const at = issue?.path.join('.') ?? '';
  throw new UsageError(`${source}: ${at === '' ? '' : `${at}: `}${issue?.message ?? 'is not a valid profile'}`);
}
