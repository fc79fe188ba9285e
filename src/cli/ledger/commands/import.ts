/** import: accounts and transfers in bulk, from CSV, workbooks, JSON and the files of banks. */
import { type Command } from 'commander';
import { addImportOptions, type ImportOptions } from '../import/import-options';
import { type Session } from '../session';

export function addImportCommand(program: Command, session: () => Session): void {
  const command = program
    .command('import')
    .description('accounts or transfers in bulk, from CSV, .xlsx, JSON, CAMT.053, MT940 or OFX')
    .argument('[file]', '"-": stdin');
  addImportOptions(command).action(async (file: string | undefined, options: ImportOptions) => {
    // Loaded here, so that no other command waits for it.
    const { runImport } = await import('../import/import-file.js');
    await runImport(session(), file, options);
  });
}
