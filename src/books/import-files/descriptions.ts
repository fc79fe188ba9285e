/** Keeps descriptions and the names of people out of the ledger, which could never erase them. */
import { UsageError } from '../../errors/command-errors';
import { type ImportRow } from './import-row';
import { type ColumnUse, type HeaderMapping } from './profiles/column-mapping';
import { PARTY_LABEL, REFERENCE_LABEL } from './statement/statement-fields';

/** The uses of a column that store nothing of it with `--omit-descriptions`. A reference is only hashed. */
const UNSTORED_USES = ['metadata_text', 'metadata', 'reference', 'event_id', 'filter', 'status', 'direction'];
/** The names of payers or payees. */
const PARTY_TITLE =
  /(?:^|[_/])(?:name|payee|payer|counter_?party|beneficiary|merchant|customer|vendor|supplier|contact|employee|partner|sender|recipient|auftraggeber|empfänger|beg(?:ü|ue)nstigter|naam|nom|nombre|nome)(?:$|[_/])|e_?mail/;

/** Throws a UsageError if an option would put such a column into an id, a label or the name of an account. */
export function requireUnstoredDescriptions(header: HeaderMapping): void {
  for (const { title, name, usedAs } of header.columns) {
    const isText =
      // The profiles of providers put the type of a row both into its description and into its counter account.
      (usedAs.includes('metadata_text') && name !== 'type') ||
      (header.isCandidate('metadata_text', name) && name !== 'reference') ||
      (PARTY_TITLE.test(name) && !/account|(?:^|_)(?:id|no\.?|number|code|type)$/.test(name)) ||
      /^(?:notes?|comment|posting_comment|remarks?|memo|message|subject|payer_references|payment_reference|\w+_description)$/.test(
        name,
      );
    const field = usedAs.find((use) => !UNSTORED_USES.includes(use));
    if (isText && field !== undefined)
      throw new UsageError(
        `import --omit-descriptions: the ledger would still store the column ${title} as ${field}; take that from another column, or give it a fixed text`,
      );
  }
}

/** The id stays, so that the row is recognized in imports with and without the option. */
export function withoutDescription(row: ImportRow): ImportRow {
  // The import's own rows, such as an opening balance, have no text of the file.
  if (!row.transfer || row.record.raw.length === 0) return row;
  const { metadata: _metadata, labels = {}, ...transfer } = row.transfer;
  const kept = Object.entries(labels).filter(([key]) => key !== PARTY_LABEL && key !== REFERENCE_LABEL);
  return { ...row, transfer: kept.length === 0 ? transfer : { ...transfer, labels: Object.fromEntries(kept) } };
}

export function withoutDescriptionUses({ usedAs, ...use }: ColumnUse): ColumnUse {
  const isOmitted = (field: string): boolean => field.startsWith('metadata') || field === `label ${PARTY_LABEL}`;
  return { ...use, usedAs: usedAs.map((field) => (isOmitted(field) ? 'left out' : field)) };
}
