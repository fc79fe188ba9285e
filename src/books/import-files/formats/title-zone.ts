/** What the title of a column of times says about their zone. */
import { type Calendar } from '../../../text/calendar';
import { columnName, type HeaderMapping } from '../profiles/column-mapping';
import { splitZone } from './time-zone';

const ZONE_NAME_PATTERN = /(?:UTC|GMT)[+-][\d:]+|[A-Z][a-z]+(?:\/[A-Z][\w-]+){1,2}/;
const ABBREVIATION_PATTERN = /\b[A-Z]{3,4}\b/g;
/** `splitZone` knows neither the zones that include summer time nor those whose abbreviation is ambiguous. */
const OPEN_ABBREVIATION_PATTERN = /\b(?:[PMCE]T|[BCI]ST)\b/;

export interface TitleZone {
  readonly zone?: Calendar | undefined;
  /** Why the times are not in UTC, if only `--time-zone` can give their zone. */
  readonly doubt?: string;
}

export function zoneOfTitle(header: HeaderMapping): TitleZone {
  const title = header.columnOfField('effective_time')?.title;
  if (title === undefined || header.isDecided('time_zone')) return {};
  const zoneOf = (name = ''): Calendar | undefined => splitZone(`0:00 ${name}`).zone;
  const zone = zoneOf(ZONE_NAME_PATTERN.exec(title)?.[0]) ?? (/utc(?![a-z])/i.test(title) ? zoneOf('UTC') : undefined);
  if (zone) return { zone };
  // A title keeps its PST all year, so it does not state the offset of each time.
  const isAbbreviated = title.match(ABBREVIATION_PATTERN)?.some((name) => name !== 'GMT' && zoneOf(name));
  if (isAbbreviated || OPEN_ABBREVIATION_PATTERN.test(title)) return { doubt: `the column ${title} has local times` };
  const isStripeReport = header.columns.some(({ name }) => name === 'balance_transaction_id');
  return isStripeReport && /^(?:created|effective_at)$/.test(columnName(title))
    ? { doubt: `Stripe writes the column ${title} in the zone that was chosen for the report` }
    : {};
}
