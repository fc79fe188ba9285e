/** Words that banks and payment providers use for the direction and the status of a row. */
import { type Need, quoted } from '../needs';
import { patternOf } from '../profiles/column-mapping';

export const DIRECTIONS = ['in', 'out'] as const;
export type Direction = (typeof DIRECTIONS)[number];

export const SIGNS = ['plus', 'minus'] as const;
export type Sign = (typeof SIGNS)[number];

export const STATUS_CHOICES = ['take', 'skip'] as const;
/**
 * The status of a row. `take` and `skip` are chosen by the user. The other values are the meanings of built-in words.
 */
export type Status = (typeof STATUS_CHOICES)[number] | 'booked' | 'pending' | 'failed';

/**
 * Normalizes text to lower case without accents, and replaces runs of underscores and whitespace with a single space.
 */
export function foldText(text: string): string {
  return text
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .replace(/[\s_]+/g, ' ')
    .trim();
}

function wordsOf<T extends string>(lists: Readonly<Partial<Record<T, string>>>): ReadonlyMap<string, T> {
  const entries = Object.entries(lists) as [T, string][];
  return new Map(
    entries.flatMap(([meaning, list]) => list.split(',').map((word) => [foldText(word), meaning] as const)),
  );
}

export const DIRECTION_WORDS = wordsOf<Direction>({
  in: `in, +, c, cr, cr., crdt, credit, credits, received, deposit, income, incoming, inflow, money in, paid in,
    h, haben, gutschrift, eingang, einnahme, bij, entrée, recette, abono, ingreso, haber, crédito, avere, accredito,
    entrata, entrada, kredit, uznanie, insättning, inbetalning, innskudd, indbetaling, einzahlung, wpłata, příjem, bevétel,
    jóváírás, giriş, para girişi, приход, пополнение, зачисление, 收入, 入金, 입금`,
  out: `out, -, d, dr, dr., db, dbit, debit, debits, sent, withdrawal, expense, outgoing, outflow, money out, paid out,
    s, soll, belastung, ausgang, ausgabe, af, debet, sortie, dépense, cargo, gasto, debe, débito, dare, addebito,
    uscita, saída, obciążenie, uttag, utbetalning, uttak, udbetaling, auszahlung, retrait, retiro, egreso, wypłata, výdaj,
    kiadás, terhelés, çıkış, para çıkışı, расход, списание, снятие, 支出, 出金, 출금`,
});

export function directionChoices(
  word: string,
  ifIn = 'if that money came in',
  ifOut = 'if it went out',
): Need['choices'] {
  return { [`--direction ${quoted(`${word}=in`)}`]: ifIn, [`--direction ${quoted(`${word}=out`)}`]: ifOut };
}

export const statusOption = (word: string, choice: Status): string => `--status ${quoted(`${word}=${choice}`)}`;

export const STATUS_WORDS = wordsOf<Status>({
  booked: `completed, complete, cleared, posted, booked, book, settled, processed, executed, reconciled, paid, done, ok,
    approved, confirmed, success, successful, succeeded, available, refunded, partially refunded, abgeschlossen, gebucht, umsatz gebucht,
    ausgeführt, terminé, effectué, exécuté, comptabilisé, completado, completada, contabilizado, completato,
    completata, eseguito, contabilizzato, voltooid, geboekt, concluído`,
  pending: `pending, pdng, processing, authorized, authorised, authorization, reserved, scheduled, held, on hold,
    uncleared, unclaimed, in progress, reversed, ausstehend, offen, vorgemerkt, umsatz vorgemerkt, en attente, en cours,
    pendiente, in sospeso, in attesa, non contabilizzato, in behandeling, in afwachting, gereserveerd, pendente`,
  failed: `failed, declined, denied, rejected, cancelled, canceled, void, voided, expired, reverted, removed, abgelehnt,
    storniert, fehlgeschlagen, refusé, annulé, rejeté, échoué, rechazado, denegado, cancelado, anulado, rifiutato,
    annullato, geweigerd, geannuleerd, mislukt, recusado`,
});

/** A journal keeps a reversed transaction beside its reversal, so unlike in a bank statement, both count. */
export const JOURNAL_STATUS_WORDS: ReadonlyMap<string, Status> = new Map([
  ...STATUS_WORDS,
  ...wordsOf<Status>({
    booked: 'reversed, reverted, storniert, uncleared, unreconciled, active',
    failed: 'draft, deleted, unposted, not posted',
  }),
]);

/** Looks up the meaning of a word, first among the user-defined words and then among the built-in ones. */
export class Vocabulary<T extends string> {
  private readonly userDefinedMeanings: readonly (readonly [RegExp, T])[];

  constructor(
    private readonly builtIn: ReadonlyMap<string, T>,
    userDefinedMeanings: Readonly<Record<string, T>> = {},
  ) {
    // Reverse the order, because words from flags come after those from a profile and must take precedence.
    this.userDefinedMeanings = Object.entries(userDefinedMeanings)
      .map(([word, meaning]) => [patternOf(word), meaning] as const)
      .reverse();
  }

  meaningOf(text: string): T | undefined {
    const word = text.trim();
    return this.userDefinedMeanings.find(([pattern]) => pattern.test(word))?.[1] ?? this.builtIn.get(foldText(word));
  }

  isUserDefined(text: string): boolean {
    return this.userDefinedMeanings.some(([pattern]) => pattern.test(text.trim()));
  }
}

// Recognizes the labels of rows that hold a balance or a total instead of a payment.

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
