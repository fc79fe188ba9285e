/** Recognizes the labels of rows that hold a balance or a total instead of a payment. */
import { foldText } from './words';

/**
 * The kind of a summary row. `balance` is a balance that is not labelled as opening or closing. `other` is a figure
 * that cannot be checked, such as a count.
 */
export type SummaryKind = 'opening' | 'closing' | 'balance' | 'total' | 'total-in' | 'total-out' | 'other';

export interface SummaryLabel {
  readonly kind: SummaryKind;
  /**
   * Whether the cell contains only the label and perhaps a date. False for "Total Energies", which merely starts with a
   * label.
   */
  readonly isWholeCell: boolean;
}

const OPENING_LABELS = `(?:opening|beginning|starting|start|initial|previous|old) balance|(?:balance )?brought forward|balance b/f|
  balance forward|anfangssaldo|anfangsbestand|eroffnungssaldo|startsaldo|saldovortrag|alter (?:saldo|kontostand)|
  solde (?:initial|precedent|d.ouverture|(?:en |de )?debut(?: de periode)?)|ancien solde|
  saldo (?:inicial|anterior|iniziale|precedente|contabile iniziale|poczatkowe)|beginsaldo|vorig saldo|ingaende saldo`;
const CLOSING_LABELS = `(?:closing|ending|end|final|new|daily|end of day) balance|(?:balance )?carried forward|balance c/f|
  endsaldo|endbestand|schlusssaldo|tagessaldo|neuer (?:saldo|kontostand)|
  solde (?:final|de cloture|(?:en |de )?fin(?: de periode)?)|nouveau solde|
  saldo (?:finale?|contabile finale|do dia|koncowe)|eindsaldo|nieuw saldo|utgaende saldo`;
const UNCHECKED_LABELS = 'available balance|solde disponible|saldo disponi[bv][a-z]+|number of|anzahl';
const BALANCE_LABELS = 'balance|saldo|solde|kontostand';
const TOTAL_LABELS = `(?:grand |sub-? ?|sous-|net )?totals?|sum|(?:gesamt|zwischen|end)?summen?|gesamt(?:betrag|ergebnis)?|
  insgesamt|totaux|total general|totale?s?|totali|(?:sub|eind)?totaal|somme|suma|summa|soma|razem|итого|合计|合計`;

const LABELS = (
  [
    ['opening', OPENING_LABELS],
    ['closing', CLOSING_LABELS],
    ['other', UNCHECKED_LABELS],
    ['balance', BALANCE_LABELS],
    ['total', TOTAL_LABELS],
  ] as const
).map(([kind, words]) => [kind, new RegExp(`^(?:${words.replace(/\n */g, '')})(?![\\p{L}])`, 'u')] as const);

/** Cheap pre-filter: most rows contain none of these words, so the full patterns don't need to run. */
const KEYWORD_PATTERN = /balance|sald|solde|stand|forward|tota|sum|som|gesamt|number of|anzahl|razem|итого|合/i;
const DATE_ONLY_PATTERN = /^(?: (?:as of|as at|as on|at|on|per|am|vom|zum|au|al|a|em|op))?[\d .,/:*-]*$/;
const MONEY_IN_WORDS = /\b(?:credit|deposit|in\b|income|haben|gutschrift|eingang|abono|ingreso|entra|accredit|bij\b)/;
const MONEY_OUT_WORDS = /\b(?:debit|withdraw|out\b|expense|soll|belastung|ausgang|cargo|gasto|uscit|addebit|af\b)/;
const OTHER_TOTAL_WORDS = /\b(?:count|number|rows|records|fees?|interest|pending)\b/;

export function mayHaveLabel(row: string): boolean {
  return KEYWORD_PATTERN.test(row);
}

export function labelOf(cell: string): SummaryLabel | undefined {
  if (!KEYWORD_PATTERN.test(cell)) return undefined;
  const text = foldText(cell).replace(/^[*#=\- ]+/, '');
  for (const [kind, pattern] of LABELS) {
    const labelMatch = pattern.exec(text);
    if (!labelMatch) continue;
    const rest = text.slice(labelMatch[0].length);
    return { kind: kind === 'total' ? kindOfTotal(rest) : kind, isWholeCell: DATE_ONLY_PATTERN.test(rest) };
  }
  return undefined;
}

function kindOfTotal(rest: string): SummaryKind {
  if (OTHER_TOTAL_WORDS.test(rest)) return 'other';
  const isMoneyIn = MONEY_IN_WORDS.test(rest);
  if (isMoneyIn === MONEY_OUT_WORDS.test(rest)) return 'total';
  return isMoneyIn ? 'total-in' : 'total-out';
}
