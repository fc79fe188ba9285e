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
import { leadingRows } from '../formats/csv-fields';
import { type Need } from '../needs';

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

// Import profiles for common export formats. With `--save-profile`, users can copy a profile as a starting point for
// their own profile.

// The layouts of payment providers' exports. A row without an id is identified by its account, date, amount and
// `reference`, so a released profile must keep the columns of these fields.

export interface Provider {
  readonly profile: ImportProfile;
  /** Titles that together occur only in this provider's export. */
  readonly marks: readonly string[];
}

/**
 * Columns with these names mean something different in other systems, so they must not be mapped to the ledger fields
 * of the same name.
 */
const UNMAPPED_FIELDS = { transaction: '', code: '', kind: '', metadata: '' };

/** The columns of an export that do not change what it books. */
const ignoring = (titles: string): string[] => [...DESCRIPTIVE_TITLES, ...splitNames(titles)];

const STRIPE_PROFILE: ImportProfile = {
  description: "Stripe's itemized balance or payout report, or its balance transactions",
  kind: 'transfers',
  'ignore-columns':
    ignoring(`created*, available_on*, effective_at*, automatic_payout_*, payout_*, trace_id*, transfer, transfer_id,
    transfer_date*, transfer_group, type, reporting_category, source, source_id, id, object, status, livemode, exchange_rate,
    customer_*, shipping_*, card_*, charge_id, charge_created*, payment_intent_id, payment_method_type, invoice_id, order_id,
    subscription_id, refund_id, dispute_id, dispute_reason, statement_descriptor, is_link, *metadata*`),
  'own-account': 'stripe:{currency}',
  map: {
    id: ['balance_transaction_id', 'id'],
    event_id: ['source_id', 'source', 'balance_transaction_id', 'id'],
    effective_time: ['created_utc', 'created (UTC)', 'created', 'created date (UTC)'],
    currency: 'currency',
    amount: ['gross', 'amount'],
    fee: 'fee',
    net: 'net',
    metadata_text: ['description', ''],
  },
  set: {
    counter_account: 'stripe:{currency}:{reporting_category|type}',
    fee_account: 'stripe:{currency}:fees',
    direction: '',
    ...UNMAPPED_FIELDS,
  },
  // In Stripe, "pending" means that the money has been received but cannot be paid out yet, so these rows are imported.
  status: { pending: 'take' },
};

/**
 * The report `payouts.itemized` writes a payout without a minus, and its reversal with one. A payout that has failed
 * still counts, because its reversal has a row of its own.
 */
const STRIPE_PAYOUTS: ImportProfile = {
  map: { effective_time: splitNames('effective_at_utc, effective_at (UTC), effective_at, created_utc, created') },
  set: { direction: '{reporting_category|type}' },
  direction: { payout: 'out', payout_reversal: 'in', payout_failure: 'in', payout_cancel: 'in' },
  credits: 'minus',
};

const CURRENCY_COLUMNS = 'Currency|Währung|Devise|Divisa|Moneda|Moeda|Valuta';
const DATE_TEMPLATE = '{Date|Datum|Fecha|Data} {Time|Uhrzeit|Heure|Hora|Orario|Ora|Tijd}';
const ZONE_TEMPLATE = '{TimeZone|Time Zone|Zeitzone|Fuseau horaire|Zona horaria|Fuso orario|Fuso horário|Tijdzone}';

const PAYPAL_ID_COLUMNS = splitNames(`Transaction ID, Transaktionscode, Numéro de transaction, Id. de transacción,
  Codice transazione, Transactiereferentie, ID da transação`);

const PAYPAL_PROFILE: ImportProfile = {
  description: "PayPal's activity report and monthly statement",
  kind: 'transfers',
  'ignore-columns':
    ignoring(`*mail*, *address*, *adres*, *indirizzo*, *direcci*, *endereço*, *phone*, *telef*, *téléphone*, Type,
    Item Title, Item ID, Item URL, Item Details, Option *, Quantity, Shipping and Handling Amount, Insurance Amount, Sales Tax,
    Tip, Discount, Reference Txn ID, Invoice ID, Custom Number, Receipt ID, Subscription Number, Auction Site, Buyer ID,
    Closing Date, Escrow Id, Town/City, State/Province*, County, Zip/Postal Code, Postcode, *Country Code, Bank Name,
    Bank Account, Payment Source, Card Type, Transaction Event Code, Payment Tracking ID, Bank Reference ID, Artikel*, Betreff,
    Versand- und Bearbeitungsgebühr, Versicherungsbetrag, Umsatzsteuer, Zugehöriger Transaktionscode, Rechnungsnummer,
    Zollnummer, Anzahl, Empfangsnummer, Ort, Bundesland, PLZ, Land, Hinweis, Ländervorwahl, Name der Bank, Bankkonto, Objet,
    *de l'objet, Montant des frais d*, Montant de l'assurance, TVA, Numéro de *, Quantité, Ville, État/Province*, Code postal,
    Pays, Remarque, Indicatif pays, Nom de la banque, Compte bancaire, Asunto, Oggetto, Onderwerp`),
  'own-account': `paypal:{${CURRENCY_COLUMNS}}`,
  map: {
    id: PAYPAL_ID_COLUMNS,
    event_id: PAYPAL_ID_COLUMNS,
    currency: CURRENCY_COLUMNS.split('|'),
    amount: splitNames('Gross, Brutto, Avant commission, Brut, Bruto, Lordo'),
    fee: splitNames('Fee, Gebühr, Entgelt, Commission, Frais, Comisión, Tarifa, Tariffa, Kosten'),
    net: splitNames('Net, Netto, Neto, Líquido'),
    metadata_text: splitNames(
      'Subject, Item Title, Name, Betreff, Objet, Asunto, Oggetto, Onderwerp, Nom, Nombre, Nome, Naam,',
    ),
  },
  set: {
    counter_account: `paypal:{${CURRENCY_COLUMNS}}:{Type|Description|Typ|Beschreibung|Tipo|Descripción|Descrizione|Omschrijving}`,
    fee_account: `paypal:{${CURRENCY_COLUMNS}}:fees`,
    effective_time: `${DATE_TEMPLATE} ${ZONE_TEMPLATE}`,
    direction: '',
    ...UNMAPPED_FIELDS,
  },
};

/** See docs.adyen.com/reporting/settlement-detail-report. The gross amounts can be in another currency than the account. */
const ADYEN_PROFILE: ImportProfile = {
  description: "Adyen's settlement details report",
  kind: 'transfers',
  'ignore-columns':
    ignoring(`Company Account, Merchant*Reference, Modification Merchant Reference, Payment Method*, Type, Exchange Rate,
    Batch Number, Reserved*, * (AMS), Authorised Date*, Surcharge Amount, Gratuity Amount, Store, Terminal ID, Shopper *,
    Global Card Brand, Issuer Country, Funding Source, Acquirer*, ARN, Metadata`),
  'own-account': 'adyen:{Merchant Account}:{Net Currency}',
  map: {
    effective_time: 'Creation Date',
    time_zone: 'TimeZone',
    currency: 'Net Currency',
    debit: 'Net Debit (NC)',
    credit: 'Net Credit (NC)',
    booking_time: ['Booking Date', ''],
    booking_zone: ['Booking Date TimeZone', ''],
    bank_account: ['Merchant Account', ''],
    included_fee: splitNames('Commission (NC), Markup (NC), Scheme Fees (NC), Interchange (NC),'),
    total_fee: ['Payment Fees (NC)', ''],
    other_fee: ['DCC Markup (NC)', ''],
    gross: ['Gross Debit (GC)', 'Gross Credit (GC)', ''],
    gross_currency: ['Gross Currency', ''],
  },
  set: {
    counter_account: 'adyen:{Merchant Account}:{Net Currency}:{Type}',
    fee_account: 'adyen:{Merchant Account}:{Net Currency}:fees',
    // A payment, its refunds and its chargebacks have the same Psp Reference, and fees and payouts have none.
    reference: '{Type} {Psp Reference} {Modification Reference}',
    event_id: '{Psp Reference} {Modification Reference}',
    metadata_text: '{Type} {Merchant Reference}',
    fee: '',
    status: '',
    direction: '',
    ...UNMAPPED_FIELDS,
  },
  // Without these signs, a batch whose only fee was returned would seem to write its fees with a minus.
  charges: 'plus',
  credits: 'plus',
};

const SHOPIFY_PROFILE: ImportProfile = {
  description: 'the transactions of Shopify Payments',
  kind: 'transfers',
  'ignore-columns':
    ignoring(`Card Brand, Card Source, Payout Status, Payout Date, Payout ID, Available On, Checkout, Payment Method Name,
    Presentment Amount, Presentment Currency, VAT, GST, Business Entity *`),
  'own-account': 'shopify:{Currency}',
  map: {
    effective_time: 'Transaction Date',
    event_id: 'Order',
    currency: ['Currency', ''],
    amount: 'Amount',
    fee: 'Fee',
    net: 'Net',
  },
  set: {
    counter_account: 'shopify:{Currency}:{Type}',
    fee_account: 'shopify:{Currency}:fees',
    reference: '{Type} {Order}',
    metadata_text: '{Type} {Order}',
    direction: '',
    // The column Payout Status is about the later payout. The sale has happened even if that has failed.
    status: '',
    ...UNMAPPED_FIELDS,
  },
};

const WISE_PROFILE: ImportProfile = {
  description: 'the statement of a balance at Wise',
  kind: 'transfers',
  'ignore-columns':
    ignoring(`Date Time, Payment Reference, Exchange *, Payer Name, Payee *, Card Last Four Digits, Card Holder Full Name,
    Attachment, Total fees, Transaction Details Type`),
  'own-account': 'wise:{Currency}',
  dates: 'dmy',
  map: {
    // Older statements lack the column Date Time, and a row must have the same id in both.
    effective_time: 'Date',
    // A payment and the row of its fee have the same id, and so do both sides of a conversion.
    reference: ['TransferWise ID', 'Wise ID'],
    currency: 'Currency',
    amount: 'Amount',
    balance: 'Running Balance',
    metadata_text: 'Description',
  },
  // Total fees are already part of the amount, or have a row of their own.
  set: { counter_account: 'wise:{Currency}:unsorted', fee: '', direction: '', status: '', ...UNMAPPED_FIELDS },
};

const MERCURY_PROFILE: ImportProfile = {
  description: "Mercury's export of transactions, with one or several accounts",
  kind: 'transfers',
  'ignore-columns':
    ignoring(`Bank Description, Last Four Digits, Name On Card, *Category, *GL Code, Merchant Type, Timestamp, Original Currency,
    Tags, Cardholder Email, Tracking ID, Failure Reason`),
  'own-account': 'mercury:{Source Account}',
  ledger: 'USD',
  dates: 'mdy',
  map: {
    effective_time: ['Date (UTC)', 'Date'],
    amount: 'Amount',
    status: 'Status',
    reference: 'Description',
    metadata_text: 'Description',
  },
  // The amounts are in dollars, whatever the column Original Currency says.
  set: { counter_account: 'mercury:unsorted', currency: '', fee: '', direction: '', ...UNMAPPED_FIELDS },
  // Incoming payments are "Sent" too. A pending one comes again in a later export, possibly with another date or amount.
  status: { sent: 'take', pending: 'skip', blocked: 'skip' },
};

const PROVIDERS: Readonly<Record<string, Provider>> = {
  stripe: { profile: STRIPE_PROFILE, marks: ['balance_transaction_id', 'gross'] },
  paypal: { profile: PAYPAL_PROFILE, marks: ['Transaction ID', 'Gross', 'From Email Address'] },
  adyen: { profile: ADYEN_PROFILE, marks: ['Psp Reference', 'Net Credit (NC)', 'Creation Date'] },
  shopify: { profile: SHOPIFY_PROFILE, marks: ['Transaction Date', 'Order', 'Payout Status', 'Net'] },
  wise: { profile: WISE_PROFILE, marks: ['TransferWise ID', 'Running Balance'] },
  mercury: { profile: MERCURY_PROFILE, marks: ['Source Account', 'Bank Description', 'Status'] },
};

/**
 * Names the profile for a file that could not be read, if its header is a provider's.
 * @param head the start of the file
 * @param given the value of `--profile`
 */
export function providerNeed(head: string, given: string | undefined): Need | undefined {
  const fits = ({ marks }: Provider): boolean => hasTitles(head, marks);
  const [name, provider] = Object.entries(PROVIDERS).find(([, one]) => fits(one)) ?? [];
  if (!provider || name === given) return undefined;
  return { problem: `the file looks like ${provider.profile.description}`, choices: { [`--profile ${name}`]: '' } };
}

/**
 * Returns the profile for the report that the file is, if a provider has several.
 * @param named the value of `--profile`, which may be a saved copy of the provider's
 */
export function profileOfReport(head: string, named: ImportProfile): ImportProfile {
  // The user chooses the columns of a report, so any of those that only this one has is enough.
  const marks = splitNames('payout_id, payout_status, effective_at, effective_at_utc, effective_at (UTC)');
  const isPayouts = named.description === STRIPE_PROFILE.description && marks.some((one) => hasTitles(head, [one]));
  return isPayouts ? withFlags(named, STRIPE_PAYOUTS) : named;
}

/** Wise's transaction history has both sides of a conversion in one row, so it is read only by the user's own options. */
export function rejectWiseHistory(head: string, profile: ImportProfile): void {
  const isDescribed = [...namedColumns(mappingOf(profile))].some((name) => name.includes('(after_fees)'));
  if (isDescribed || !hasTitles(head, ['Source amount (after fees)'])) return;
  const advice = 'export the statement of each balance instead, and import it with --profile wise';
  throw new UsageError(`import: the file is Wise's transaction history; ${advice}`);
}

function hasTitles(head: string, titles: readonly string[]): boolean {
  return leadingRows(head).some(({ names }) => titles.every((title) => names.includes(columnName(title))));
}

/**
 * The usual titles in bank statements. If a file has several candidate columns for the id, the date or the description,
 * the first in the list is used. These three fields identify rows that were imported before, so append new names at the
 * end of a list, and never add to the list of ids.
 */
const BANK_TITLES = {
  id: splitNames("Transaction ID, Transaction Reference, Numéro d'opération, Référence de l'opération,"),
  effective_time: splitNames(`Date, Booking Date, Transaction Date, Posting Date, Buchungstag, Buchungsdatum, Datum,
      Date d'opération, Date de l'opération, Date de comptabilisation, Fecha, Data, Completed Date, Posted Date, Post Date,
      Trans. Date, Txn Date, Buchung, Date opération, Fecha operación, Fecha de operación, Data contabile, Data operazione,
      Boekingsdatum, Transactiedatum, Value Date, Valutadatum, Wertstellung, Date de valeur, Fecha valor, Data valuta,`),
  amount: splitNames(`Amount, Amount Currency, Betrag, Umsatz, Montant, Importe, Importo, Bedrag, Transaction Amount,
      Transactiebedrag, Valor, Kwota, Belopp,`),
  debit: splitNames(`Debit, Debit Amount, Paid Out, Money Out, Soll, Belastung, Débit, Cargo, Dare, Addebito, Debits,
      Withdrawal, Withdrawals, Withdrawal Amount, Withdrawal Amt., Outflow, Ausgang, Debe, Débito, Addebiti, Uscite, Debet,`),
  credit:
    splitNames(`Credit, Credit Amount, Paid In, Money In, Haben, Gutschrift, Crédit, Abono, Avere, Credits, Deposit,
      Deposits, Deposit Amount, Deposit Amt., Inflow, Eingang, Haber, Crédito, Accredito, Accrediti, Entrate,`),
  currency: splitNames('Currency, Währung, Devise, Moneda, Divisa, Munt, Waehrung, Moeda, Muntsoort, Waluta,'),
  metadata_text: splitNames(`Description, Label, Memo, Details, Verwendungszweck, Libellé, Concepto, Causale,
      Transaction Description, Narrative, Narration, Particulars, Payee, Name, Buchungstext, Beschreibung, Omschrijving,
      Naam / Omschrijving, Descripción, Descrizione, Descrição, Histórico, Text, Reference,`),
};

const BANK_PROFILE: ImportProfile = {
  description:
    'a bank statement with signed amounts or with debit and credit columns; add --own-account and the counter account',
  kind: 'transfers',
  map: BANK_TITLES,
  // Some banks put DEBIT and CREDIT into the column Details.
  'ignore-columns': [DESCRIPTIVE_TITLES, BANK_TITLES.id, BANK_TITLES.effective_time, BANK_TITLES.metadata_text]
    .flat()
    .filter((title) => title !== '' && title !== 'Details'),
  set: UNMAPPED_FIELDS,
};

export const BUILT_IN_PROFILES: ReadonlyMap<string, ImportProfile> = new Map([
  ...Object.entries(PROVIDERS).map(([name, { profile }]) => [name, profile] as const),
  ['bank', BANK_PROFILE],
]);
