import { returnObjectError } from '../../archive/archive-error';
import { KnownArchives } from '../../archive/known-archives';
import { hasLaterCluster, laterSystemCommands } from '../../archive/later-commands';
import { lacksStart, OlderHistory } from '../../archive/older-history';
import { timeText, type RestoreLimit } from '../../archive/restore-point';
import {
  assertNoStreamIsLost,
  chooseCluster,
  type GroupPlan,
  planRestore,
  type RestorePlan,
  RestoreSource,
} from '../../archive/restore-source';
import { FIRST_STREAM_GROUP } from '../../ledger/metadata/catalog-table';
import { partitionName } from '../../ledger/metadata/partition-names';
import { OptionError } from '../../node/config/units';
import { restore, type RestoreOptions, type RestoreResult } from '../../offline/restore';
import { NodeFiles } from '../../platform/node-files';
import { restoreHistory } from '../../projection/embedded/history-backup';
import { type ByteQueue } from '../../raft/backup/backup-reader';
import { calendarMicros, readPoint } from '../../text/time-text';
import { type ArchiveOptions, withArchive } from './archive-options';
import type { Printer } from './printer';

export interface ArchiveRestoreOptions extends ArchiveOptions {
  readonly from: string;
  readonly dataDir: string;
  readonly nodeName?: string;
  readonly until?: string;
  readonly acceptLoss?: string;
  readonly copy?: boolean;
  readonly confirm?: boolean;
}

interface RestoredGroup {
  readonly group: number;
  /** The last entry of the snapshot from which the restore started; 0 if there was none. */
  readonly snapshotIndex: number;
  readonly lastIndex: number;
  readonly nextOffset: number;
  /** Number of records in the archive that come after the restore point. */
  readonly recordsLeftOut: number;
  /** Every write that was acknowledged before this time was in the archive. */
  readonly archivedUntil: string;
}

export interface ArchiveRestore {
  readonly restored: RestoreResult;
  readonly oldClusterId: string;
  readonly groups: readonly RestoredGroup[];
  /** The time at which the restore ends, if that is earlier than `--until`. */
  readonly movedBackTo: string | undefined;
  /** The time at which the restore ends, if that is the newest moment of a cluster that was not stopped. */
  readonly moment: string | undefined;
  /** A human-readable summary of the restore. */
  readonly lines: readonly string[];
}

export function restoreFromArchive(options: ArchiveRestoreOptions, printer: Printer): Promise<ArchiveRestore> {
  const until = options.until === undefined ? undefined : parseUntil(options.until);
  const acceptedLoss = options.acceptLoss?.split(',').map(parseStreamGroup) ?? [];
  return withArchive('--from', options.from, options, async (archive) => {
    const oldClusterId = await chooseCluster(archive, options.cluster);
    const plan = await planRestore(archive, oldClusterId, until, acceptedLoss);
    for (const { warning: description } of plan) {
      if (description !== undefined)
        printer.print({ type: 'note', what: description }, `note: ${description} The restore does without it.`);
    }
    if (plan.historyWarning !== undefined)
      printer.print({ type: 'note', what: plan.historyWarning }, `note: ${plan.historyWarning}`);
    const source = new RestoreSource(plan);
    const history = await olderHistoryOf(plan);
    const restored = await restore({
      source,
      dataDir: options.dataDir,
      copy: options.copy,
      pausesWebhooks: true,
      safePosition: plan.earlierPositions?.of,
      ...laterChangesOf(plan, options, printer),
      ...(history.bytes && { restoreHistory: (dir: string) => restoreHistory(history.bytes!, dir) }),
      keepsWrongSeals: true,
      expectedBytes: 0,
      files: new NodeFiles(),
      nodeName: options.nodeName ?? source.header.nodeName,
      onProgress: printer.progress,
      check: ({ elsewhere = [] }, names) => assertNoStreamIsLost(plan[0].log, elsewhere, acceptedLoss, names),
    });
    await new KnownArchives(new NodeFiles(), options.dataDir).save({
      address: archive.address,
      restoredFrom: oldClusterId,
    });
    const groups = plan.map(restoredGroup);
    const names = new Map(restored.streamGroups.map((named) => [named.group, partitionName(named)]));
    const lines = [
      `restored cluster ${oldClusterId} from ${archive.url}`,
      ...groups.map((group) => groupLine(group, names)),
    ];
    if (typeof until === 'object' && 'time' in until) lines.push(`--until was read as ${timeText(until.time)}.`);
    const movedBackTo = plan.earlierLimit === undefined ? undefined : timeText(plan.earlierLimit);
    if (movedBackTo !== undefined)
      lines.push(`The restore point was moved back to ${movedBackTo} to leave out the transfers that were in flight.`);
    const moment = plan.momentTime === undefined ? undefined : timeText(plan.momentTime);
    return {
      restored,
      oldClusterId,
      groups,
      movedBackTo,
      moment,
      lines: [...lines, ...momentLines(plan, groups), ...history.lines],
    };
  });
}

/** What the archive knows of the changes after the end of `plan`. */
export function laterChangesOf(
  [first]: RestorePlan,
  { confirm }: Pick<ArchiveRestoreOptions, 'confirm'>,
  printer: Printer,
): Pick<RestoreOptions, 'laterCommands' | 'mayReviveAccess'> {
  const { archive, clusterId } = first.log;
  let hasUnreadCommands = false;
  return {
    laterCommands: laterSystemCommands(first, ({ message }) => {
      hasUnreadCommands = true;
      const what = `${message} These entries may have revoked an access key, or changed the policy or a webhook.`;
      printer.print({ type: 'note', what }, `note: ${what}`);
    }),
    mayReviveAccess: async () =>
      confirm !== true && (hasUnreadCommands || (await hasLaterCluster(archive, clusterId, first.head))),
  };
}

/** Returns the archived rows that replace the start of the ledger's log, or says why the restore lacks them. */
async function olderHistoryOf(plan: RestorePlan): Promise<{ readonly bytes?: ByteQueue; readonly lines: string[] }> {
  const partitions = plan.filter(({ log }) => log.group < FIRST_STREAM_GROUP);
  let hasGap = false;
  // An unreadable folder of an earlier cluster must not prevent a restore that does not need it.
  for (const { log, head } of partitions) hasGap ||= (await lacksStart(log, head).catch(returnObjectError)) !== false;
  if (!hasGap) return { lines: [] };
  const history = new OlderHistory(plan[0].log.archive, plan[0].log.clusterId);
  const manifest = await history.manifest();
  const lack =
    "The archive lacks the start of the ledger's log, so statements and reports need the original's database";
  if (!manifest) return { lines: [`${lack}.`] };
  // Rows that are ahead of the log would have to be rebuilt from its start.
  if (plan.limit < manifest.time || partitions.some(({ head }) => head.completeUntil < manifest.time))
    return { lines: [`${lack}, or a restore point after ${timeText(manifest.time)}.`] };
  return {
    bytes: history.read(manifest),
    lines: ['The embedded Postgres was restored, with the history from before the archive began.'],
  };
}

/** Says what it has cost to restore the ledger, the streams and the positions so that they fit together. */
function momentLines(
  { momentTime, lacksMoment, earlierPositions }: RestorePlan,
  groups: readonly RestoredGroup[],
): string[] {
  if (lacksMoment) {
    return [
      'The archive has no moment of all groups, which releases up to 0.8.0 do not record, so each is restored as far as it is archived. ' +
        'Unless all nodes were stopped in order, a consumer may have passed records whose results are missing, so reset it to an earlier time.',
    ];
  }
  if (earlierPositions) {
    return [
      `Consumers and webhooks go back to their positions at ${timeText(earlierPositions.time)}, the last recorded moment of all groups, ` +
        'because the results of later records may be missing. They get those records again.',
    ];
  }
  if (momentTime === undefined) return [];
  const leftOut = (isLedger: boolean): number =>
    groups.reduce((sum, each) => sum + (each.group < FIRST_STREAM_GROUP === isLedger ? each.recordsLeftOut : 0), 0);
  const line = `The restore ends at ${timeText(momentTime)}, the newest moment that the archive has of the ledger and all streams.`;
  if (leftOut(true) + leftOut(false) === 0) return [line];
  return [
    `${line} It leaves out ${leftOut(true)} later records of the ledger and ${leftOut(false)} of streams.`,
    'To get the later payments instead, restore into another directory with "--until end". Streams may then lack records that belong to them.',
  ];
}

function parseStreamGroup(text: string): number {
  if (/^\d{1,10}$/.test(text) && Number(text) >= FIRST_STREAM_GROUP) return Number(text);
  throw new OptionError(
    `--accept-loss: "${text}" is not the group of a stream, which is a number from ${FIRST_STREAM_GROUP} on. ` +
      'A partition of the ledger cannot be left out',
  );
}

/** Reads `@SECONDS`, as `date` does. Prometheus prints such a time with a fraction. */
function parseUnixTime(text: string): number {
  const [, seconds, fraction = ''] = /^@(\d{1,10})(?:\.(\d+))?$/.exec(text) ?? [];
  const micros = Number(seconds) * 1e6 + Number(fraction.slice(0, 6).padEnd(6, '0'));
  if (Number.isSafeInteger(micros)) return micros;
  throw new OptionError(`--until: "${text}" is not a Unix time in seconds, such as @1772443800`);
}

function parseUntil(text: string): RestoreLimit | 'end' {
  if (text === 'end') return text;
  if (text.startsWith('@')) return { time: parseUnixTime(text) };
  const [, partition, offset] = /^(\d{1,4}):(\d{1,15})$/.exec(text) ?? [];
  if (offset !== undefined) return { partition: Number(partition), offset: Number(offset) };
  const point = readPoint(text, 'to');
  if (typeof point === 'string') throw new OptionError(`--until: ${point}`);
  // A text without a zone is the only one whose time depends on the default offset.
  if (calendarMicros(text.trim()) !== calendarMicros(text.trim(), () => 1)) {
    throw new OptionError(
      `--until: "${text}" has no time zone, and a wrong guess would lose hours of payments. ` +
        'Write a time with Z or an offset, such as 2026-03-02T09:30:00Z or 2026-03-02T04:30:00-05:00',
    );
  }
  return 'time' in point ? point : { partition: 0, offset: point.offset };
}

function restoredGroup({ log, head, end, snapshot }: GroupPlan): RestoredGroup {
  return {
    group: log.group,
    snapshotIndex: snapshot?.last.index ?? 0,
    ...end,
    recordsLeftOut: head.last.nextOffset - end.nextOffset,
    archivedUntil: timeText(head.completeUntil),
  };
}

function groupLine(
  { group, snapshotIndex, lastIndex, nextOffset, recordsLeftOut, archivedUntil }: RestoredGroup,
  names: ReadonlyMap<number, string>,
): string {
  const name =
    group < FIRST_STREAM_GROUP ? `partition ${group}` : (names.get(group) ?? `group ${group} of a deleted stream`);
  const startDescription = snapshotIndex === 0 ? 'the log' : `the snapshot at entry ${snapshotIndex} and the log`;
  return `${name}: ${startDescription} up to entry ${lastIndex}, next offset ${nextOffset}; ${recordsLeftOut} later records left out; archived until ${archivedUntil}`;
}
