import type { Command } from 'commander';
import { withDirectoryLock } from '../../offline/locked-directory';
import { quarantineUpTo } from '../../offline/quarantine';
import { NodeFiles } from '../../platform/node-files';
import { addOutputOptions, type OutputOptions, Printer } from './printer';

interface QuarantineOptions extends OutputOptions {
  readonly dataDir: string;
  readonly segment: string;
}

export function addQuarantineCommand(program: Command): void {
  const command = program
    .command('quarantine')
    .description(
      'take a damaged segment and all older ones out of the log of a stopped node, if a snapshot covers them',
    )
    .requiredOption('--data-dir <DIR>', 'the data directory')
    .requiredOption('--segment <FILE>', 'the segment within that directory: groups/NUMBER/log/INDEX.log');
  addOutputOptions(command).action((options: QuarantineOptions) => run(options));
}

async function run({ dataDir, segment, ...output }: QuarantineOptions): Promise<void> {
  const printer = new Printer(output);
  const files = await withDirectoryLock(dataDir, () =>
    quarantineUpTo(new NodeFiles(), dataDir, segment, (finding) => printer.finding(finding)),
  );
  printer.print({ type: 'summary', files }, files.map((file) => `set aside as ${file}`).join('\n'));
}
