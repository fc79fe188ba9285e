import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { describeUnless, missingProgram } from '../support/optional-tests';
import { commandBlocks } from './command-blocks';
import { ROOT } from './documents';
import { SESSIONS } from './sessions';
import { Terminal } from './terminal';

const blocks = commandBlocks();
/** Receives the webhooks that the blocks create. */
const receiver = createServer((_request, response) => response.end());

beforeAll(() => once(receiver.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => once(receiver.close(), 'close'));

for (const { title, programs = [], hasPostgres = false, steps } of SESSIONS) {
  describeUnless(programs.map(missingProgram).find(Boolean), title, () => {
    let terminal: Terminal;

    beforeAll(async () => {
      terminal = await Terminal.open();
      terminal.hasPostgres = hasPostgres;
      terminal.env['CHECKOUT'] = ROOT;
      terminal.env['RECEIVER'] = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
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
