/** Recognizes the column titles under which letters such as C and D say whether money came in or went out. */
import { DIRECTION_WORDS, foldText } from './words';

/** Banks join the words of a title in every way: `Dr/Cr`, `DR_CR`, `DrCr` and `DRCR`. */
function lettersOf(text: string): string {
  return foldText(text).replace(/\P{L}/gu, '');
}

function anyOf(words: string): string {
  return `(?:${words.split(/\s+/).map(lettersOf).filter(Boolean).join('|')})`;
}

function sideWords(side: string, abbreviations: string): string {
  const words = [...DIRECTION_WORDS].flatMap(([word, meaning]) => (meaning === side ? lettersOf(word) : []));
  return anyOf(`${words.filter((word) => word.length > 1).join(' ')} ${abbreviations}`);
}

const IN = sideWords('in', 'cdt crd cre cred ct kr dep deposits receipt plus ein');
const OUT = sideWords('out', 'dbt deb dt wd withdrawals payment minus aus salida');
const OR = anyOf('or and oder ou of');
const BOTH_SIDES = `(?:${IN}${OR}?${OUT}|${OUT}${OR}?${IN}|d${OR}?c|c${OR}?d|sh|hs|dh|dk)`;

/** Words for the row itself or its amount. A word for anything else, as in `Room Type`, makes a title ambiguous. */
const ROW = anyOf(`transaction transactions transact trans tran trn trns txn tx trx trxn entry ntry posting post
  booking payment pmt amount amt movement mvmt mvt mov operation oper record line statement stmt ledger journal
  accounting bank cash funds money value transfer activity buchung buchungs umsatz umsatzes betrag betrags
  transaktion transaktions bewegung bewegungs zahlung zahlungs vorgang vorgangs mouvement montant écriture movimiento
  operación transacción importe apunte movimento movimentação operação transação lançamento lanc valor operazione
  transazione importo mutatie transactie boeking boekings bedrag transakcji operacji transakce transaksi mutasi işlem
  операции`);
/** Words for a direction or a kind, which are a title by themselves. */
const KIND = anyOf(`type typ tp kind nature side sign flag flg ind indic indicator mark marker direction dir flow sense
  effect impact art kennzeichen kennz kennung kz kzn richtung vorzeichen vz seite sens signe indicateur tipo tipologia
  naturaleza natureza natura signo sinal segno sentido indicador soort teken richting indicatie rodzaj strona znak smer
  tyyppi tipe jenis tipi türü тип вид types`);
/** Words that mean nothing by themselves. */
const FILLER = anyOf('code cd codigo codice key id');
const PREPOSITION = anyOf('of ofthe de d du del dela dell della da do di der des van vande');

const MEANINGFUL_PART = `(?:${BOTH_SIDES}|${ROW}|${KIND})`;
const COMPOSED_TITLE_PATTERN = new RegExp(
  `^(?:${FILLER}${PREPOSITION}?)?${MEANINGFUL_PART}(?:${PREPOSITION}?${MEANINGFUL_PART}|${FILLER}){0,4}$`,
  'u',
);
/** Without a second word, these name something that may well be called C or D. */
const OTHER_THING_PATTERN = /^(?:bank|line|post|ledger|journal|funds|activity|value)(?:code|id|key)?$/;
/** These decide whatever else the title says. */
const DECISIVE_PATTERN =
  /\b(?:[dc][rb]?\W*[dc][rb]?|[sd]\W*h|h\W*[sd])\b|direction|richtung|vorzeichen|deb.*[ck]red|[ck]red.*deb|debe.*haber|haben.*soll|\+\W*-|-\W*\+/;
/** Titles whose word for the row may have any ending. */
const STEM_PATTERN = new RegExp(`^trans\\p{L}*${KIND}$|^(?:tipo|type)(?:d[eio]?)?(?:mov|opera|trans|lanc)`, 'u');
/** The exports of SAP and Finacle have these fixed titles. */
const PRODUCT_TITLES = new Set(['shkzg', 'parttrantype']);

/** Debit and credit describe the card here: they precede it in English and German, and follow it in Romance languages. */
const CARD_KIND_PATTERN = new RegExp(
  `(?:debit|[ck]redit|d[rb]|cr|^dc|^cd)(?:cards?|karten?)(?:${KIND}|${FILLER}|used)?$|` +
    `^(?:${KIND}${PREPOSITION}?)?(?:carte|carta|cartao|tarjeta)${PREPOSITION}?(?:deb|cred)`,
  'u',
);

/** Whether a title such as `Debit/Credit Card` asks for the kind of card, although it names both directions. */
export function isCardKindTitle(title: string): boolean {
  return CARD_KIND_PATTERN.test(lettersOf(title));
}

export function isDirectionTitle(title: string): boolean {
  if (isCardKindTitle(title)) return false;
  const letters = lettersOf(title);
  if (letters === '' || DECISIVE_PATTERN.test(foldText(title)) || STEM_PATTERN.test(letters)) return true;
  if (PRODUCT_TITLES.has(letters)) return true;
  return COMPOSED_TITLE_PATTERN.test(letters) && !OTHER_THING_PATTERN.test(letters);
}
