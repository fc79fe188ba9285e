/**
 * Every column that has a value must be read by a field, or be declared unused by the profile or an option. This file
 * finds the others, each of which stops the import. Titles and cells only choose the advice: the command to copy
 * declares a column unused, unless the column may matter, in which case it has a gap for the user's decision.
 * A profile cannot know what a bank writes under a title such as `Type`, so a word such as "Declined" stops it there too.
 */
import { isCalendarDate } from './formats/date-format';
import { mapOption, type Need, quoted } from './needs';
import { type Column, CURRENCIES, type HeaderMapping } from './profiles/column-mapping';
import { DIRECTION_WORDS, foldText, JOURNAL_STATUS_WORDS, type Status } from './statement/words';

export type RowKind = 'transfers' | 'accounts' | 'entries' | 'statement' | 'balances';

const MAX_KEPT_CELLS = 20;
const MAX_SHOWN_CHARACTERS = 30;

const DATE_TITLE = /^(?:date|timestamp|(?:created|paid|posted|booked)_?(?:at|on|date)?)(?:_\(?utc\)?)?$/;
const ZONE_TITLE = /^(?:time_?zone|tz|zone|utc_?offset|zeitzone)$/;
const STATUS_TITLE = /status$|^state$/;
const WEIGHTY_TITLE = new RegExp(
  'amount|betrag|debit|credit|direction|currency|fees?(?![a-z])|gebühr|commission|charge|cost|markup|levy|tax|discount|' +
    'refund|revers|void|cancel|delet|fail|pending|live_?mode|limit|frozen|locked|closed|force|grant|ytd|_balance|^code$',
);
const OTHER_WAYS = 'a column that changes the books needs --map FIELD=COLUMN, --only or --skip instead';
const SHIFTED_ROW = 'a separator in a cell without quotes, as in 1,200.00, may have shifted the row, so check it first';

/** An option that reads a column, and the case in which it is right. There is none if the title proves it. */
type Reading = readonly [option: string, condition?: string | false];

export class UndeclaredColumns {
  /** The first different cells of each column. */
  private readonly cellsOf: ReadonlyMap<Column, Set<string>>;
  /** The columns that only a profile has declared, or that give the direction. Only a status in them matters. */
  private readonly watched: ReadonlySet<Column>;

  /**
   * @param ledger the value of `--ledger`
   * @param readElsewhere the indexes of columns that the caller interprets itself
   */
  constructor(
    private readonly header: HeaderMapping,
    private readonly kind: RowKind,
    private readonly ledger: string | undefined,
    readElsewhere: readonly number[] = [],
  ) {
    const isOpen = ({ index, name, usedAs, isDeclared }: Column): boolean => {
      if (isDeclared || readElsewhere.includes(index) || header.isSelected(index)) return false;
      // A template only fills the empty cells of a mapped column, so it does not add the zone to the others.
      if (ZONE_TITLE.test(name) && usedAs.join() === 'effective_time') return header.rules.map.has('effective_time');
      // `--skip` and a label leave it open what the remaining statuses mean.
      return usedAs.every((use) => STATUS_TITLE.test(name) && /^(?:filter|label:.*)$/.test(use));
    };
    const mayHaveStatus = ({ index, name, usedAs, isDeclared }: Column): boolean =>
      (usedAs.includes('direction') || (isDeclared && usedAs.every((use) => use === 'filter'))) &&
      !(STATUS_TITLE.test(name) || header.isNamedUnused(index) || header.isSelected(index));
    const isStatus = ({ name, isDeclared }: Column): boolean => STATUS_TITLE.test(name) && !isDeclared;
    const isMapped = readElsewhere.length > 0 || header.has('status') || header.has('balance_impact');
    const hasStatus = isMapped || header.columns.some(isStatus);
    const isOfPayments = kind !== 'accounts' && kind !== 'balances';
    this.watched = new Set(isOfPayments && !hasStatus ? header.columns.filter(mayHaveStatus) : []);
    this.cellsOf = new Map([...header.columns.filter(isOpen), ...this.watched].map((column) => [column, new Set()]));
  }

  /** Call this for each row that the filters accept. */
  learn(cells: readonly string[]): void {
    for (const [{ index }, kept] of this.cellsOf) {
      const text = cells[index]?.trim() ?? '';
      // A rare failure must show even in a column with many different cells.
      const room = JOURNAL_STATUS_WORDS.has(text.toLowerCase()) ? 2 * MAX_KEPT_CELLS : MAX_KEPT_CELLS;
      if (text !== '' && kept.size < room) kept.add(text);
    }
  }

  needs(): Need[] {
    const [needs, others] = [[] as Need[], new Map<Column, string>()];
    for (const [column, kept] of this.cellsOf) {
      const { name, title, usedAs } = column;
      // If an option or the profile names the column, only a status that means no payment needs a decision.
      const cells = [...kept].filter((cell) =>
        this.watched.has(column) ? isUnbookedWord(cell) : usedAs.length === 0 || this.isUnbooked(cell),
      );
      if (cells.length === 0) continue;
      const samples = cells.slice(0, 2).map((cell) => JSON.stringify(cell.slice(0, MAX_SHOWN_CHARACTERS)));
      const subject = `${title} (${samples.join(', ')})`;
      const problem = `the column ${subject} is not read`;
      const [option, condition] = this.readingOf(column, cells) ?? [];
      const otherwise = usedAs.length === 0 ? unusedOption(column) : filterOptions('--only', column, [...kept]);
      // `--only` would leave out the rows whose cells were not kept.
      const isComplete = usedAs.length === 0 || kept.size < MAX_KEPT_CELLS;
      const unused = isComplete ? { [otherwise]: 'if it does not change the books' } : {};
      if (option) needs.push({ problem, choices: condition ? { [option]: condition, ...unused } : { [option]: '' } });
      else if (name === '') needs.push({ problem, choices: unused, remark: SHIFTED_ROW });
      else if (WEIGHTY_TITLE.test(name)) needs.push({ problem, choices: unused, remark: OTHER_WAYS });
      else others.set(column, subject);
    }
    if (others.size === 0) return needs;
    const hasNumbers = others.keys().some(({ title }) => /^\d+$/.test(title));
    const remark = hasNumbers ? '--columns names the columns of a file without a header' : OTHER_WAYS;
    const choices = { [[...others.keys()].map(unusedOption).join(' ')]: '' };
    return [...needs, { problem: `no field reads ${[...others.values()].join(', ')}`, choices, remark }];
  }

  private readingOf(column: Column, cells: readonly string[]): Reading | undefined {
    const { header, kind, ledger } = this;
    const { name, title } = column;
    const map = (field: string): string => mapOption(field, title);
    if (kind === 'balances')
      return WEIGHTY_TITLE.test(name) ? ['--map debit=COLUMN --map credit=COLUMN', 'to compare these'] : undefined;
    if (STATUS_TITLE.test(name) || cells.some(isUnbookedWord)) return this.asStatus(column, cells);
    const areCodes = cells.every((cell) => CURRENCIES.has(cell));
    if (areCodes || name === 'currency') {
      const field = kind === 'accounts' || (areCodes && kind !== 'statement') ? 'ledger' : 'currency';
      const isProven = name === 'currency' && CURRENCIES.has(ledger ?? 'USD') && !header.isDecided('currency');
      return [map(field), !isProven && 'if the amounts are in that currency'];
    }
    if (/^(?:description|memo)$/.test(name) && !header.isDecided('metadata_text') && !header.has('metadata'))
      return [map('metadata_text')];
    if (kind === 'entries' && name === 'amount') return [map('amount'), 'instead of the debits and credits'];
    if (header.isCandidate('transaction', name)) return [map('transaction'), 'if it has their ids'];
    const time = kind === 'accounts' ? undefined : this.asTime(column, cells[0]!);
    if (time || kind !== 'statement') return time;
    if (/^(?:fees?|gebühr(?:en)?|frais)$/.test(name))
      return [`${map('fee')} --set fee_account=NAME`, 'if it comes on top of the amount'];
    if (/^net(?:to|_amount)?$/.test(name)) return [map('net'), 'if it is the amount after all fees'];
    const side = ['debit', 'credit'].find((field) => !header.isDecided(field) && !header.has('amount'));
    if (side && /^\D{0,4}\d[\d.,' ]*$/.test(cells[0]!)) return [map(side), `if it has the ${side}s`];
    const hasDirections = header.has('amount') && cells.some((cell) => DIRECTION_WORDS.has(foldText(cell)));
    return hasDirections ? [map('direction'), 'if it says whether money came in'] : undefined;
  }

  private asTime({ name, title }: Column, cell: string): Reading | undefined {
    const { columns } = this.header;
    const isZone = ZONE_TITLE.test(name);
    if (isZone && this.kind === 'statement') return [mapOption('time_zone', title), 'if the times are in that zone'];
    const [mapped, dates] = [
      this.header.columnOfField('effective_time'),
      columns.filter((c) => DATE_TITLE.test(c.name)),
    ];
    const isDate =
      !this.header.isDecided('effective_time') &&
      (isCalendarDate(cell) || /^date|date$/.test(name) || DATE_TITLE.test(name));
    const date = isZone ? (mapped ?? dates[0])?.title : isDate && title;
    if (!date) return undefined;
    const zone = columns.find((each) => this.kind !== 'statement' && ZONE_TITLE.test(each.name));
    const option = zone
      ? `--set ${quoted(`effective_time={${date}} {${zone.title}}`)}`
      : mapOption('effective_time', date);
    if (mapped) return [option, 'instead of a --map for that field'];
    const isProven = dates.length === 1 && dates[0]!.title === date && (isZone || isCalendarDate(cell));
    return [option, !isProven && 'if the rows count on that date'];
  }

  private asStatus(column: Column, cells: readonly string[]): Reading {
    const isTitled = STATUS_TITLE.test(column.name);
    if (isTitled && this.kind === 'statement')
      return [mapOption('status', column.title), 'if it says which rows count'];
    const words = cells.filter((cell) => this.isUnbooked(cell) || (isTitled && statusOf(cell) === undefined));
    const isProven = isTitled && words.every((word) => statusOf(word) === 'failed');
    // With `--skip`, a later file stops at another kind of failure, which it would not with `--unused`.
    return [filterOptions('--skip', column, words.length > 0 ? words : ['failed']), !isProven && 'to leave these out'];
  }

  /** In a table of payments, no other row takes a refunded one back. */
  private isUnbooked(cell: string): boolean {
    const isUndone = this.kind === 'transfers' && /refunded|rever[st]ed|storniert/i.test(cell);
    return isUndone || isUnbookedWord(cell);
  }
}

function isUnbookedWord(cell: string): boolean {
  return statusOf(cell) === 'failed' || statusOf(cell) === 'pending';
}

function statusOf(cell: string): Status | undefined {
  return JOURNAL_STATUS_WORDS.get(foldText(cell));
}

function filterOptions(flag: string, { reference }: Column, words: readonly string[]): string {
  return words.map((word) => `${flag} ${quoted(`${reference}=${word}`)}`).join(' ');
}

function unusedOption({ reference }: Column): string {
  return `--unused ${quoted(reference)}`;
}

export function undatedNeed(count: number, line: number | undefined, choices: Need['choices'] = {}): Need {
  const subject = count === 1 ? 'the row has' : `this row and ${count - 1} more have`;
  const problem = `${subject} no effective_time, and would count on the day of the import for ever`;
  return { problem, line, choices: { ...choices, '--yes': 'if today is right' } };
}
