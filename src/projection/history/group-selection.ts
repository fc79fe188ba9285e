/**
 * Decides how a sums query handles each name group. The query either uses the group's stored total or reads each
 * account in the group.
 */
import { SEPARATOR, WILDCARD } from '../../ledger/accounting/name-pattern';
import { type SumsQuery } from '../../partitions/history';
import { type NameGroup, NO_GROUP } from '../rows/name-groups';

/** A group whose accounts all belong to the same row of the result. */
export interface WholeGroup {
  readonly number: number;
  readonly node: string;
  readonly entry: number;
}

export interface GroupSelection {
  readonly wholeGroups: readonly WholeGroup[];
  /** The groups whose accounts may belong to different rows of the result, or to no row. */
  readonly mixedGroups: readonly number[];
  /** Groups with a higher number than this were created after the selection was made, so they count as mixed groups. */
  readonly lastKnown: number;
}

/** Whether all, some or none of the names that a group can contain meet a condition. */
type Coverage = 'all' | 'some' | 'none';

export function selectGroups(groups: readonly Omit<NameGroup, 'ledger'>[], query: SumsQuery): GroupSelection {
  const { pattern, prefix, inTransitPrefix, depth } = query;
  const chart = (query.chart ?? []).map((entry) => entry.split(SEPARATOR));
  const wholeGroups: WholeGroup[] = [];
  const mixedGroups = [NO_GROUP];
  for (const { number, pattern: own } of groups) {
    const segments = own.split(SEPARATOR);
    const filters = [
      pattern === undefined ? 'all' : patternCoverage(segments, pattern.split(SEPARATOR)),
      prefix ? prefixCoverage(segments, prefix) : 'all',
    ];
    if (filters.includes('none')) continue;
    const node = segments.slice(0, depth);
    const coverages = chart.map((entry) => patternCoverage(segments, entry));
    const entry = coverages.findIndex((coverage) => coverage !== 'none');
    const mayBeInTransit = inTransitPrefix !== undefined && prefixCoverage(segments, inTransitPrefix) !== 'none';
    const isMixed =
      filters.includes('some') || node.includes(WILDCARD) || coverages[entry] === 'some' || mayBeInTransit;
    if (isMixed) mixedGroups.push(number);
    else wholeGroups.push({ number, node: node.join(SEPARATOR), entry });
  }
  return { wholeGroups, mixedGroups, lastKnown: Math.max(NO_GROUP, ...groups.map(({ number }) => number)) };
}

function patternCoverage(group: readonly string[], pattern: readonly string[]): Coverage {
  if (group.length !== pattern.length) return 'none';
  return segmentCoverage(group, pattern, (own, wanted) => wanted === WILDCARD || (own !== WILDCARD && own === wanted));
}

function prefixCoverage(group: readonly string[], prefix: string): Coverage {
  const parts = prefix.split(SEPARATOR);
  if (group.length < parts.length) return 'none';
  return segmentCoverage(group, parts, (own, wanted, i) => {
    if (i < parts.length - 1) return own !== WILDCARD && own === wanted;
    return wanted === '' || (own !== WILDCARD && own.startsWith(wanted));
  });
}

/**
 * Returns whether all, some or none of a group's names match the wanted segments.
 * @param isCertain whether every name of the group has the wanted segment
 */
function segmentCoverage(
  group: readonly string[],
  wanted: readonly string[],
  isCertain: (own: string, wanted: string, index: number) => boolean,
): Coverage {
  let coverage: Coverage = 'all';
  for (const [i, segment] of wanted.entries()) {
    const groupSegment = group[i] as string;
    if (isCertain(groupSegment, segment, i)) continue;
    if (groupSegment !== WILDCARD) return 'none';
    coverage = 'some';
  }
  return coverage;
}
