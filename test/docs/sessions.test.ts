/** Types the steps of sessions.ts. Each session has a terminal of its own. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HttpReceiver } from '../support/http-receiver';
import { describeUnless, missingProgram } from '../support/optional-tests';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { testSize } from '../support/test-size';
import { commandBlocks } from './command-blocks';
import { CommandServer } from './command-server';
import { examples, ROOT } from './documents';
import { commandsIn, FIRST_PAGES, LATER_PAGES } from './examples/pages';
import { SESSIONS, type Step } from './sessions';
import { Terminal } from './terminal';

const blocks = commandBlocks();
/** examples/pages.test.ts runs these on the built program. */
const COMMANDS_OF_EXAMPLES = [...FIRST_PAGES, ...LATER_PAGES].flatMap((page) => examples(page)).flatMap(commandsIn);
/** Receives the webhooks that the blocks create. */
const receiver = new HttpReceiver();
const commands = new CommandServer();
const seenCommands = mkdtempSync(join(tmpdir(), 'ledger-commands-'));
let postgres: TestPostgres;

beforeAll(async () => {
  for (const name of COMMANDS_OF_EXAMPLES) mkdirSync(join(seenCommands, name), { recursive: true });
  await Promise.all([receiver.listen(), commands.listen()]);
  postgres = await startPostgres({ migrated: true });
});

afterAll(async () => {
  receiver.close();
  commands.close();
  rmSync(seenCommands, { recursive: true });
  await postgres.stop();
});

async function typeStep(terminal: Terminal, step: Step): Promise<void> {
  let { text } = blocks.get(step.block)!.block;
  for (const [example, value] of Object.entries(step.values ?? {})) {
    expect(text).toContain(example);
    text = text.replaceAll(example, () => value);
  }
  if (step.stopsNodes || step.newNode) await terminal.stopNodes();
  if (step.newNode) await terminal.bootstrap(step.newNode, await postgres.createDatabase());
  if (step.usesCertificates) terminal.useCertificates();
  expect(await terminal.type([step.before, text, step.after].join('\n'))).toMatch(step.prints);
}

for (const { title, programs = [], hasPostgres = false, repeatsCommands, steps } of SESSIONS)
  describeUnless(programs.map(missingProgram).find(Boolean), title, () => {
    let terminal: Terminal;

    beforeAll(async () => {
      terminal = await Terminal.open();
      terminal.hasPostgres = hasPostgres;
      Object.assign(terminal.env, { CHECKOUT: ROOT, RECEIVER: receiver.url('') });
      if (repeatsCommands && testSize(0, 1) === 0) terminal.runRepeatsInProcess(commands, seenCommands);
    });

    afterAll(() => terminal.close());

    test.each(steps.map((step) => [step.block, step] as const))('%s', (_name, step) => typeStep(terminal, step));
  });
