/** Words that banks and payment providers use for the direction and the status of a row. */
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
