/**
 * Every column that has a value must be read by a field, or be declared unused by the profile or an option. This file
 * finds the others, each of which stops the import. Titles and cells only choose the advice: the command to copy
 * declares a column unused, unless the column may matter, in which case it has a gap for the user's decision.
 */
import { isCalendarDate } from './formats/date-format';
import { mapOption, type Need, quoted } from './needs';
import { type Column, CURRENCIES, type HeaderMapping } from './profiles/column-mapping';
import { DIRECTION_WORDS, foldText, JOURNAL_STATUS_WORDS, type Status } from './statement/words';

export type RowKind = 'transfers' | 'accounts' | 'entries' | 'statement' | 'balances';

const MAX_KEPT_CELLS = 40;
const MAX_NAMED_CELLS = 10;
const MAX_SHOWN_CHARACTERS = 30;

const DATE_TITLE = /^(?:date|timestamp|(?:created|paid|posted|booked)_?(?:at|on|date)?)(?:_\(?utc\)?)?$/;
const ZONE_TITLE = /^(?:time_?zone|tz|zone|utc_?offset|zeitzone)$/;
const STATUS_TITLE = /status$|^state$/;
const WEIGHTY_TITLE = new RegExp(
  'amount|betrag|debit|credit|direction|currency|fees?(?![a-z])|gebühr|commission|charge|cost|markup|levy|tax|discount|' +
    'refund|revers|void|cancel|delet|fail|pending|live_?mode|limit|frozen|locked|closed|force|grant|ytd|_balance|^code$',
);
const OTHER_WAYS = 'a column that changes the books needs --map FIELD=COLUMN, --only or --skip instead';

export class UndeclaredColumns {
  /** The first different cells of each column. */
  private readonly cellsOf: ReadonlyMap<Column, Set<string>>;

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
      if (ZONE_TITLE.test(name) && usedAs.join() === 'effective_time') return header.isMapped('effective_time');
      // `--skip` and a label leave it open what the remaining statuses mean.
      return usedAs.every((use) => STATUS_TITLE.test(name) && /^(?:filter|label:.*)$/.test(use));
    };
    this.cellsOf = new Map(header.columns.filter(isOpen).map((column) => [column, new Set()]));
  }

  /** Call this for each row that the filters accept. */
  learn(cells: readonly string[]): void {
    for (const [{ index }, kept] of this.cellsOf) {
      const text = cells[index]?.trim() ?? '';
      // A rare failure must show even in a column with many different cells.
      const hasRoom = kept.size < MAX_KEPT_CELLS || JOURNAL_STATUS_WORDS.has(text.toLowerCase());
      if (text !== '' && hasRoom && kept.size < 2 * MAX_KEPT_CELLS) kept.add(text);
    }
  }

  needs(): Need[] {
    const needs: Need[] = [];
    const others: Column[] = [];
    for (const [column, kept] of this.cellsOf) {
      if (kept.size === 0) continue;
      const choices = this.choicesFor(column, [...kept]);
      const remark = choices && Object.keys(choices).length === 1 && Object.values(choices)[0] ? OTHER_WAYS : undefined;
      if (choices) needs.push({ problem: `the column ${this.describe(column)} is not read`, choices, remark });
      else if (column.usedAs.length === 0) others.push(column);
    }
    if (others.length === 0) return needs;
    const problem = `no field reads ${others.map((column) => this.describe(column)).join(', ')}`;
    const hasNumbers = others.some(({ title }) => /^\d+$/.test(title));
    const remark = hasNumbers ? '--columns names the columns of a file without a header' : OTHER_WAYS;
    return [...needs, { problem, choices: { [others.map(unusedOption).join(' ')]: '' }, remark }];
  }

  private describe(column: Column): string {
    const cells = [...this.cellsOf.get(column)!].slice(0, 2);
    return `${column.title} (${cells.map((cell) => JSON.stringify(cell.slice(0, MAX_SHOWN_CHARACTERS))).join(', ')})`;
  }

  private choicesFor(column: Column, cells: readonly string[]): Need['choices'] | undefined {
    const { name, usedAs } = column;
    const unused = { [unusedOption(column)]: 'if it does not change the books' };
    const orUnused = (option: string, condition: string): Need['choices'] => ({ [option]: condition, ...unused });
    if (this.kind === 'balances')
      return WEIGHTY_TITLE.test(name)
        ? orUnused('--map debit=COLUMN --map credit=COLUMN', 'or --map amount=COLUMN to choose the figures')
        : undefined;
    if (STATUS_TITLE.test(name) || cells.some((cell) => this.statusOf(cell) === 'failed'))
      return this.statusChoices(column, cells, usedAs.length === 0 ? unused : undefined);
    const [option, condition] = this.readingOf(column, cells) ?? [];
    if (option !== undefined) return condition ? orUnused(option, condition) : { [option]: '' };
    // A separator within an unquoted cell pushes the last cell of its row into a column without a title.
    return name === '' || WEIGHTY_TITLE.test(name) ? unused : undefined;
  }

  /** Returns an option that would read the column, and the case in which it is right, unless the title proves it. */
  private readingOf({ name, title }: Column, cells: readonly string[]): [string, string] | undefined {
    const { header, kind, ledger } = this;
    const isStatement = kind === 'statement';
    const areCodes = cells.every((cell) => CURRENCIES.has(cell));
    if (areCodes || name === 'currency') {
      const field = kind === 'accounts' || (areCodes && !isStatement) ? 'ledger' : 'currency';
      const isProven = name === 'currency' && CURRENCIES.has(ledger ?? 'USD') && !header.isDecided('currency');
      return [mapOption(field, title), isProven ? '' : 'if the amounts are in that currency'];
    }
    if (/^(?:description|memo)$/.test(name) && !header.isDecided('metadata_text') && !header.has('metadata'))
      return [mapOption('metadata_text', title), ''];
    if (kind === 'accounts') return undefined;
    const dates = header.columns.filter((each) => DATE_TITLE.test(each.name));
    const zone = isStatement
      ? undefined
      : header.columns.find((each) => ZONE_TITLE.test(each.name) && this.cellsOf.get(each)?.size);
    const zoned = (date: string): string => `--set ${quoted(`effective_time={${date}} {${zone!.title}}`)}`;
    const date = header.columnOfField('effective_time');
    if (ZONE_TITLE.test(name) && isStatement) return [mapOption('time_zone', title), 'if the times are in that zone'];
    if (title === zone?.title && date) return [zoned(date.title), 'instead of a --map for that field'];
    if (title === zone?.title && dates.length === 1) return [zoned(dates[0]!.title), ''];
    if (
      !header.isDecided('effective_time') &&
      (isCalendarDate(cells[0]!) || /^date|date$/.test(name) || DATE_TITLE.test(name))
    ) {
      const isProven = DATE_TITLE.test(name) && dates.length === 1 && isCalendarDate(cells[0]!);
      return [
        zone ? zoned(title) : mapOption('effective_time', title),
        isProven ? '' : 'if the rows count on that date',
      ];
    }
    if (kind === 'entries' && name === 'amount')
      return [mapOption('amount', title), 'instead of the debits and credits'];
    if (header.isCandidate('transaction', name)) return [mapOption('transaction', title), 'if it has their ids'];
    if (!isStatement) return undefined;
    if (/^(?:fees?|gebühr(?:en)?|frais)$/.test(name))
      return [`${mapOption('fee', title)} --set fee_account=NAME`, 'if it comes on top of the amount'];
    if (/^net(?:to|_amount)?$/.test(name)) return [mapOption('net', title), 'if it is the amount after all fees'];
    const side = ['debit', 'credit'].find((field) => !header.isDecided(field) && !header.has('amount'));
    if (side && /^\D{0,4}\d[\d.,' ]*$/.test(cells[0]!)) return [mapOption(side, title), `if it has the ${side}s`];
    const hasDirections = header.has('amount') && cells.some((cell) => DIRECTION_WORDS.has(foldText(cell)));
    return hasDirections ? [mapOption('direction', title), 'if it says whether money came in'] : undefined;
  }

  private statusChoices(
    column: Column,
    cells: readonly string[],
    unused?: Need['choices'],
  ): Need['choices'] | undefined {
    if (this.kind === 'statement' && unused && STATUS_TITLE.test(column.name))
      return { [mapOption('status', column.title)]: 'if it says whether a row counts', ...unused };
    const options = (flag: string, words: readonly string[]): string =>
      words.map((word) => `${flag} ${quoted(`${column.reference}=${word}`)}`).join(' ');
    // Whoever skips some statuses has looked at those that we do not know.
    const isUnbooked = (status: Status | undefined): boolean => (status ? status !== 'booked' : unused !== undefined);
    const isStatus = STATUS_TITLE.test(column.name);
    const words = cells.filter((cell) =>
      isStatus ? isUnbooked(this.statusOf(cell)) : this.statusOf(cell) === 'failed',
    );
    // With `--skip`, a later file stops at another kind of failure, which it would not with `--unused`.
    if (words.length === 0) return unused && { [options('--skip', ['failed'])]: '' };
    const skip = options('--skip', words.slice(0, MAX_NAMED_CELLS));
    if (isStatus && words.every((word) => this.statusOf(word) === 'failed')) return { [skip]: '' };
    return { [skip]: 'to leave such rows out', ...(unused ?? { [options('--only', cells)]: 'if all rows count' }) };
  }

  /** In a table of payments, no other row takes a refunded one back. */
  private statusOf(cell: string): Status | undefined {
    const word = foldText(cell);
    return this.kind === 'transfers' && /refunded|rever[st]ed|storniert/.test(word)
      ? 'pending'
      : JOURNAL_STATUS_WORDS.get(word);
  }
}

function unusedOption({ reference }: Column): string {
  return `--unused ${quoted(reference)}`;
}

export function undatedNeed(count: number, line: number | undefined, choices: Need['choices'] = {}): Need {
  const subject = count === 1 ? 'the row has' : `this row and ${count - 1} more have`;
  const problem = `${subject} no effective_time, and would count on the day of the import for ever`;
  return { problem, line, choices: { ...choices, '--yes': 'if today is right' } };
}
