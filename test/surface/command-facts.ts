import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { promisify } from 'node:util';
import { runLedger } from '../../src/cli/ledger/program';
import { helpEntries, subcommandsIn } from '../support/help-entries';

type Help = (words: readonly string[]) => Promise<string>;

/** Lists the commands, arguments and options that --help shows. Descriptions may change, so they are left out. */
export async function commandFacts(root: string): Promise<string[]> {
  const program = join(root, 'dist', 'cli', 'ledger-node.js');
  const nodeHelp: Help = async (words) =>
    (await promisify(execFile)(process.execPath, [program, ...words, '--help'])).stdout;
  return [...(await factsOf('ledger', [], ledgerHelp)), ...(await factsOf('ledger-node', [], nodeHelp))];
}

async function ledgerHelp(words: readonly string[]): Promise<string> {
  let text = '';
  const stdout = new Writable({
    write(chunk, _encoding, done) {
      text += String(chunk);
      done();
    },
  });
  await runLedger([...words, '--help'], {
    stdin: Readable.from([]),
    stdout,
    stderr: stdout,
    environment: {},
    colors: false,
    signal: new AbortController().signal,
    continueIfStdoutCloses: () => undefined,
  });
  return text;
}

async function factsOf(program: string, words: readonly string[], help: Help): Promise<string[]> {
  const text = await help(words);
  const command = [program, ...words].join(' ');
  const usage = text.split('\n')[0]!.replaceAll(/ \[(options|command)\]/g, '');
  const facts = [command, ...(usage.match(/[<[].*?[>\]]/g) ?? []).map((_, i) => `${command} takes argument ${i + 1}`)];
  for (const term of helpEntries(text).filter((entry) => entry.startsWith('-'))) {
    const value = /[<[]/.test(term) ? ' VALUE' : '';
    for (const flag of term.replace(/ [<[].*/, '').split(', ')) facts.push(`${command} ${flag}${value}`);
  }
  for (const name of subcommandsIn(text)) facts.push(...(await factsOf(program, [...words, name], help)));
  return facts;
}
