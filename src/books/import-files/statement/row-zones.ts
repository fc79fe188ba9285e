/** The time zone of a statement's rows, if a column has it. */
import { type DateFormat } from '../formats/date-format';
import { isLocalTime } from '../formats/time-zone';
import { zoneOfTitle } from '../formats/title-zone';
import { mapOption, quoted } from '../option-text';
import { type HeaderMapping } from '../profiles/column-mapping';
import { type Ambiguity } from './ambiguity';
import { type FieldTexts } from './statement-fields';
import { foldText } from './words';

const ZONE_TITLE_PATTERN =
  /^(.*?) ?\b(?:time ?zone|tz|(?:utc |gmt )?offset|zeitzone|fuseau horaire|zona horaria|fuso (?:orario|horario)|tijdzone)$/;
/** An offset can also be an account or a position. */
const UTC_OFFSET_PATTERN = /^(?:UTC|GMT)?[+-]\d\d?(?::?\d\d)?$/;
/** The times of a file fall into few seasons, so this many days show whether two zones agree. */
const MAX_SAMPLES = 1_000;

function dateTitleOf(header: HeaderMapping): string {
  return foldText(header.columnUses().find(({ usedAs }) => usedAs.includes('effective_time'))?.column ?? '');
}

export function withZone(date: string, zone: string): string {
  return isLocalTime(date) ? `${date} ${zone}` : date;
}

/** Finds out whether an unused column of zones would change the time of a row. */
export class UnusedZones {
  private readonly column: { readonly index: number; readonly title: string } | undefined;
  private readonly samples = new Map<string, { date: string; zone: string; line: number }>();

  constructor(header: HeaderMapping) {
    if (header.isDecided('time_zone') || zoneOfTitle(header).zone) return;
    const withPrefix = (prefix: string) =>
      header.unusedColumns().find(({ index, title }) => {
        const isUnread = header.columnUses()[header.numberOf(index) - 1]?.usedAs.includes('effective_time') === false;
        return isUnread && ZONE_TITLE_PATTERN.exec(foldText(title))?.[1] === prefix;
      });
    this.column =
      withPrefix(dateTitleOf(header)) ?? withPrefix('') ?? withPrefix('transaction') ?? withPrefix('account');
  }

  learn(cells: readonly string[], texts: FieldTexts, line: number): void {
    const [date = '', zone = ''] = [texts.get('effective_time'), cells[this.column?.index ?? -1]?.trim()];
    if (/offset/i.test(this.column?.title ?? '') && !UTC_OFFSET_PATTERN.test(zone)) return;
    if (zone === '' || this.samples.size >= MAX_SAMPLES) return;
    const key = `${date.slice(0, 10)} ${zone}`;
    if (!this.samples.has(key)) this.samples.set(key, { date, zone, line });
  }

  ambiguities(dates: DateFormat): Ambiguity[] {
    const samples = [...this.samples.values()];
    const found = samples.find(({ date, zone }) => dates.read(date) !== dates.read(withZone(date, zone)));
    if (!found || !this.column) return [];
    const { title } = this.column;
    const choices = {
      [mapOption('time_zone', title)]: 'if the times are in that zone',
      [`--unused ${quoted(title)}`]: 'if they are in the zone of --time-zone, or else of the ledger',
    };
    return [{ lines: [found.line], problem: `column ${title} says ${found.zone}`, choices, escapesBalances: true }];
  }
}
