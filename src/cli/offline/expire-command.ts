import type { Command } from 'commander';
import { type Archive } from '../../archive/archive';
import { ArchivedLog } from '../../archive/archived-log';
import { timeText } from '../../archive/restore-point';
import { chooseCluster } from '../../archive/restore-source';
import { expire, type ExpiryPlan, planExpiry } from '../../archive/snapshot-expiry';
import { OptionError, parseDuration } from '../../node/config/units';
import { systemClock } from '../../platform/environment';
import { addArchiveOptions, type ArchiveOptions, withArchive } from './archive-options';
import { addOutputOptions, type OutputOptions, Printer } from './printer';

interface ExpireOptions extends OutputOptions, ArchiveOptions {
  readonly from: string;
  readonly olderThan: string;
  readonly dryRun: boolean;
}

export function addExpireCommand(program: Command): void {
  const command = program
    .command('expire-snapshots')
    .description('delete old snapshots from an archive; the log and all restore points are kept')
    .requiredOption('--from <DIR|URL>', 'the folder or URL of the archive')
    .requiredOption('--older-than <DURATION>', 'keep the snapshots that restores within this time use, such as 30d')
    .option('--dry-run', 'list the snapshots, and delete nothing', false);
  addOutputOptions(addArchiveOptions(command)).action(async (options: ExpireOptions) => {
    // Other flags read a bare number as milliseconds. Here, that would delete nearly all snapshots.
    if (/^[\d.\s]+$/.test(options.olderThan)) throw new OptionError('--older-than needs a unit, as in 30d');
    const before = systemClock.wallMicros() - parseDuration(options.olderThan) * 1_000;
    const printer = new Printer(options);
    await withArchive('--from', options.from, options, (archive) => run(archive, before, options, printer)).finally(
      () => printer.end(),
    );
  });
}

async function run(
  archive: Archive,
  before: number,
  { cluster, dryRun }: ExpireOptions,
  printer: Printer,
): Promise<void> {
  const clusterId = await chooseCluster(archive, cluster);
  const groups = await archive.groups(clusterId);
  // All groups are planned first, so that nothing is deleted if one of them is damaged.
  const plans: ExpiryPlan[] = [];
  for (const group of groups) {
    plans.push(await planExpiry(new ArchivedLog(archive, clusterId, group), before));
    printer.progress(plans.length, groups.length, 'checking');
  }
  const total = { snapshots: 0, bytes: 0 };
  for (const plan of plans) {
    if (!dryRun) await expire(plan);
    for (const { last, file } of plan.snapshots) {
      const snapshot = { group: plan.log.group, index: last.index, time: timeText(last.time), bytes: file.bytes };
      printer.print(
        { type: 'snapshot', ...snapshot },
        `group ${snapshot.group}: snapshot at entry ${snapshot.index} of ${snapshot.time}, ${snapshot.bytes} bytes`,
      );
      total.snapshots += 1;
      total.bytes += file.bytes;
    }
  }
  printer.print(
    { type: 'summary', clusterId, dryRun, ...total },
    `${dryRun ? 'would delete' : 'deleted'} ${total.snapshots} snapshots with ${total.bytes} bytes`,
  );
}
