import { NEWEST_RULES_VERSION as CURRENT } from '../../src/ledger/rules-versions';
import { StartupError } from '../../src/platform/startup-error';
import { futureRules } from '../support/test-rules';
import { NodesInProcess } from '../node/node-in-process';

const TIMEOUT_MS = 600_000;

async function startupError(starting: Promise<unknown>): Promise<StartupError> {
  const error: unknown = await starting.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  if (!(error instanceof StartupError)) throw new Error(`A start that was to be refused gave ${String(error)}.`);
  return error;
}

describe('new rules, on full nodes that emulate different program versions', () => {
  let nodes: NodesInProcess;
  beforeEach(() => {
    nodes = new NodesInProcess();
  });
  afterEach(() => nodes.close(), TIMEOUT_MS);

  const produceAt = async (name: string, value: string): Promise<void> => {
    const client = await nodes.client(name);
    await client.produce(Buffer.from(value), { timeoutMs: 100_000 });
    await client.close();
  };

  test(
    'a rolling upgrade activates them when the last node supports them, and older programs are then refused',
    async () => {
      for (const name of ['a', 'b', 'c']) await nodes.start(name, futureRules(0));
      await nodes.untilVoters('a', 3);
      await produceAt('a', 'under the first rules');
      for (const name of ['a', 'b', 'c']) {
        await nodes.untilAll(
          'the first rules',
          ({ rulesVersion, leader }) => rulesVersion === CURRENT && leader !== '',
        );
        await nodes.stop(name);
        await nodes.start(name, futureRules(1));
        expect((await nodes.status(name)).rulesKnown).toBe(CURRENT + 1);
        await produceAt(name, 'during the upgrade');
      }
      await nodes.untilAll('the second rules', ({ rulesVersion }) => rulesVersion === CURRENT + 1);
      await produceAt('b', 'under the second rules');
      const { appliedIndex } = await nodes.status('b');
      await nodes.untilAll('what b has applied', (status) => status.appliedIndex >= appliedIndex);
      const hashes = await Promise.all(['a', 'b', 'c'].map(async (name) => (await nodes.status(name)).stateHash));
      expect(new Set(hashes).size).toBe(1);

      await nodes.stop('c');
      const older = await startupError(nodes.start('c', futureRules(0)));
      expect(older.exitCode).toBe(1);
      expect(older.message).toMatch(
        new RegExp(
          `of the log switches on version ${CURRENT + 1} .* only versions up to ${CURRENT}.* Start a newer version`,
        ),
      );

      const newcomer = await startupError(nodes.start('d', futureRules(0)));
      expect(newcomer.exitCode).toBe(2);
      expect(newcomer.message).toContain(`it requires version ${CURRENT + 1} of the rules of money`);

      await nodes.start('c', futureRules(1));
      await nodes.start('d', futureRules(2));
      await nodes.untilVoters('a', 4);
    },
    TIMEOUT_MS,
  );

  test('a new cluster begins under the rules that --max-rules-version allows', async () => {
    await nodes.close();
    nodes = new NodesInProcess({ 'max-rules-version': `${CURRENT}` });
    await nodes.start('a', futureRules(2));
    expect(await nodes.status('a')).toMatchObject({
      rulesVersion: CURRENT,
      rulesKnown: CURRENT + 2,
      maxRulesVersion: CURRENT,
    });
    await produceAt('a', 'while the rules are held');
  });

  test(
    'a new cluster begins under the newest rules',
    async () => {
      await nodes.start('a', futureRules(2));
      expect(await nodes.status('a')).toMatchObject({ rulesVersion: CURRENT + 2, rulesKnown: CURRENT + 2 });
    },
    TIMEOUT_MS,
  );
});
