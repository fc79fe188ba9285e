import { type Command } from 'commander';
import { MAX_TOKEN_POSITIONS } from '../../placement/consistency-token';
import { StartupError } from '../../platform/startup-error';
import { repartition, type RepartitionResult } from '../../offline/repartition/repartition';
import { withBackup } from './backup-file';
import { addOutputOptions, type OutputOptions, Printer } from './printer';
import { newClusterLines } from './restore-command';

interface RepartitionOptions extends OutputOptions {
  readonly from: string;
  readonly partitions: string;
  readonly dataDir: string;
  readonly nodeName?: string;
  readonly placementKeys: boolean;
}

export function addRepartitionCommand(program: Command): void {
  const command = program
    .command('repartition')
    .description('create a new cluster from a backup, with a different number of ledger partitions')
    .requiredOption('--from <FILE>', 'backup file, or - for stdin')
    .requiredOption('--partitions <N>', `number of partitions of the new ledger: 1 to ${MAX_TOKEN_POSITIONS}`)
    .requiredOption('--data-dir <DIR>', 'a new or empty directory')
    .option(
      '--placement-keys',
      'place accounts by the part of their names in braces (default: as in the backup)',
      false,
    )
    .option('--node-name <NAME>', 'name of the node (default: as in the backup)');
  addOutputOptions(command).action((options: RepartitionOptions) => run(options));
}

async function run(options: RepartitionOptions): Promise<void> {
  const { dataDir, placementKeys, partitions: text } = options;
  const partitions = Number(text);
  if (!/^\d+$/.test(text) || partitions < 1 || partitions > MAX_TOKEN_POSITIONS) {
    throw new StartupError(`--partitions ${text}: expected a whole number from 1 to ${MAX_TOKEN_POSITIONS}`, 2);
  }
  const printer = new Printer(options);
  await withBackup(options, printer, async (backup) => {
    const result = await repartition({ ...backup, partitions, placementKeys });
    printer.print(
      { type: 'summary', dataDir, oldClusterId: backup.source.header.clusterId, partitions, ...result },
      [...reportLines(result, partitions), ...newClusterLines(result, dataDir)].join('\n'),
    );
  });
}

function reportLines({ ledgers, changedRefusals }: RepartitionResult, partitions: number): string[] {
  const lines = ledgers.map(
    ({ ledger, accounts, held, pending }) =>
      `${ledger}: ${accounts} accounts with ${held} together, ${pending} on hold: the same as in the backup`,
  );
  const refusalsNote = `${changedRefusals} refused transfers: retrying them now returns a different reason`;
  return [
    `${partitions} partitions, of which each sums to zero`,
    ...lines,
    ...(changedRefusals > 0 ? [refusalsNote] : []),
  ];
}
