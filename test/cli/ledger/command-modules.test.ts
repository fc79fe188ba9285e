/** `ledger` loads only the module of the command that it runs. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { Command } from 'commander';
import { COMMAND_MODULES, loaderOfCommand } from '../../../src/cli/ledger/command-modules';
import { addGlobalOptions, type Session } from '../../../src/cli/ledger/session';

const LEDGER = join(__dirname, '../../../dist/cli/ledger.js');

test.each(Object.entries(COMMAND_MODULES))('a module adds exactly the commands %s', async (names, load) => {
  const program = new Command();
  (await load())(program, jest.fn<Session, []>());
  expect(program.commands.flatMap((command) => [command.name(), ...command.aliases()]).join(' ')).toBe(names);
});

test.each([
  ['sweep --to sql', 'sweep'],
  ['--context sql --quiet --output=json sweep', 'sweep'],
  ['--context sql', undefined],
  ['--help sweep', undefined],
  ['help sweep', undefined],
  ['swep sql', undefined],
  ['shell', undefined],
  ['', undefined],
])('"ledger %s" needs only the module of %s, or else all', (words, name) => {
  const loader = loaderOfCommand(addGlobalOptions(new Command()), words.split(' '));
  expect(loader).toBe(name && COMMAND_MODULES[name]);
});

test.each(['balance', 'send', 'status'])('%s loads neither zod nor the import', (name) => {
  const script = `process.on('exit', () => console.log(Object.keys(require.cache).join('\\n')));
    process.argv.splice(1, 1, 'ledger', '${name}', '--help');
    require(${JSON.stringify(LEDGER)});`;
  const output = execFileSync(process.execPath, ['-e', script], { encoding: 'utf8' });
  expect(output).toContain(`Usage: ledger ${name}`);
  expect(output.split('\n').filter((path) => /node_modules.zod|ledger.import\b/.test(path))).toEqual([]);
});
