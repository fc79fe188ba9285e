/** The labels that tell equal payments apart in a file without ids. */
import { type Column, type HeaderMapping } from '../profiles/column-mapping';

export const PARTY_LABEL = 'statement:party';
/** The references of an entry of a bank file, if its id does not depend on them, as in MT940. */
export const REFERENCE_LABEL = 'statement:reference';
const MAX_PARTY_CHARACTERS = 100;
const PARTY_COLUMN =
  /^(?:name|payee|payer|counter_?party|beneficiary|merchant|auftraggeber|empfänger|beg(?:ü|ue)nstigter|naam|nom|nombre|nome)(?:$|[_/])/;

export function partyColumn(header: HeaderMapping): Column | undefined {
  return header.columns.find(({ name, index }) => PARTY_COLUMN.test(name) && header.isFree(index));
}

export function partyName(cell = ''): string {
  return [...cell.replace(/[\s\p{C}]+/gu, ' ').trim()].slice(0, MAX_PARTY_CHARACTERS).join('');
}
