import { HttpReceiver } from '../support/http-receiver';
import { describeUnless, missingProgram } from '../support/optional-tests';
import { commandBlocks } from './command-blocks';
import { ROOT } from './documents';
import { SESSIONS } from './sessions';
import { Terminal } from './terminal';

const blocks = commandBlocks();
/** Receives the webhooks that the blocks create. */
const receiver = new HttpReceiver();

beforeAll(() => receiver.listen());
afterAll(() => receiver.close());

for (const { title, programs = [], hasPostgres = false, steps } of SESSIONS) {
  describeUnless(programs.map(missingProgram).find(Boolean), title, () => {
    let terminal: Terminal;

    beforeAll(async () => {
      terminal = await Terminal.open();
      terminal.hasPostgres = hasPostgres;
      terminal.env['CHECKOUT'] = ROOT;
      terminal.env['RECEIVER'] = receiver.url('');
    });

    afterAll(() => terminal.close());

    test.each(steps.map((step) => [step.block, step] as const))('%s', async (name, step) => {
      let { text } = blocks.get(name)!.block;
      for (const [example, value] of Object.entries(step.values ?? {})) {
        expect(text).toContain(example);
        text = text.replaceAll(example, () => value);
      }
      if (step.stopsNodes) await terminal.stopNodes();
      if (step.usesCertificates) terminal.useCertificates();
      expect(await terminal.type([step.before, text, step.after].join('\n'))).toMatch(step.prints);
    });
  });
}
