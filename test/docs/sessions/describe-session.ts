import { HttpReceiver } from '../../support/http-receiver';
import { describeUnless, missingProgram } from '../../support/optional-tests';
import { testSize } from '../../support/test-size';
import { commandBlocks } from '../command-blocks';
import { examples, ROOT } from '../documents';
import { commandsIn, FIRST_PAGES, LATER_PAGES } from '../examples/pages';
import { SESSIONS, type Step } from '../sessions';
import { Terminal } from '../terminal';

const blocks = commandBlocks();
/** The tests in ../examples run these on the built program. */
const COMMANDS_OF_EXAMPLES = [...FIRST_PAGES, ...LATER_PAGES].flatMap((page) => examples(page)).flatMap(commandsIn);

async function typeStep(terminal: Terminal, step: Step): Promise<void> {
  let { text } = blocks.get(step.block)!.block;
  for (const [example, value] of Object.entries(step.values ?? {})) {
    expect(text).toContain(example);
    text = text.replaceAll(example, () => value);
  }
  if (step.stopsNodes) await terminal.stopNodes();
  if (step.usesCertificates) terminal.useCertificates();
  expect(await terminal.type([step.before, text, step.after].join('\n'))).toMatch(step.prints);
}

/** Defines a test for each step of a session. Each session has its own test file, so that they run in parallel. */
export function describeSession(title: string): void {
  const {
    programs = [],
    hasPostgres = false,
    repeatsCommands,
    steps,
  } = SESSIONS.find((session) => session.title === title)!;
  describeUnless(programs.map(missingProgram).find(Boolean), title, () => {
    /** Receives the webhooks that the blocks create. */
    const receiver = new HttpReceiver();
    let terminal: Terminal;

    beforeAll(async () => {
      await receiver.listen();
      terminal = await Terminal.open();
      terminal.hasPostgres = hasPostgres;
      terminal.env['CHECKOUT'] = ROOT;
      terminal.env['RECEIVER'] = receiver.url('');
      if (repeatsCommands && testSize(0, 1) === 0) await terminal.runRepeatsInProcess(COMMANDS_OF_EXAMPLES);
    });

    afterAll(() => terminal.close().finally(() => receiver.close()));

    test.each(steps.map((step) => [step.block, step] as const))('%s', (_name, step) => typeStep(terminal, step));
  });
}
