/** A webhook that would miss the payments across partitions says so, wherever it is created, changed or shown. */
import { ledger } from '../cli/ledger/run-command';
import { ClusterProcess, STEADY } from '../support/cluster-process';

const URL = 'http://127.0.0.1:9/never-called';
const WARNING = expect.stringContaining('misses every payment across partitions');

test.each([
  [1, false],
  [2, true],
])('whether a filter on transfers causes a warning with %d partitions: %s', async (partitions, warns) => {
  const flags = [...STEADY, '--partitions', String(partitions), '--webhook-allow', '127.0.0.1'];
  const cluster = await ClusterProcess.start({ nodes: 1, flags });
  try {
    const run = (words: string) =>
      ledger(['--addr', cluster.addresses.join(), '--timeout=120s', 'webhook', ...words.split(' ')]);
    const isWarned = async (words: string) => {
      const { exitCode, stderr } = await run(words);
      expect(exitCode).toBe(0);
      return WARNING.asymmetricMatch(stderr);
    };
    expect(await isWarned(`create all ${URL}`)).toBe(false);
    expect(
      await isWarned(`create both ${URL} --command transfer --command start_crossing --command decide_crossing`),
    ).toBe(false);
    expect(await isWarned(`create some ${URL} --command transfer`)).toBe(warns);
    expect(await isWarned('update all --command transfer')).toBe(warns);
    expect(await isWarned('describe some')).toBe(warns);

    const http = async (method: string, path: string, body?: object) => {
      const url = `http://${cluster.node(0).addresses.http}/api/v1/webhooks${path}`;
      return (await fetch(url, { method, body: JSON.stringify(body) })).json();
    };
    const filter = { commands: ['transfer'] };
    const expected = warns ? { warning: WARNING } : {};
    expect(await http('POST', '', { name: 'web', url: URL, filter })).toEqual({
      name: 'web',
      secret: expect.any(String),
      ...expected,
    });
    expect(await http('PATCH', '/web', { filter })).toEqual({ updated: 'web', ...expected });
    expect((await http('GET', '')).webhooks.map((webhook) => 'warning' in webhook)).toEqual([
      warns,
      false,
      warns,
      warns,
    ]);
  } finally {
    await cluster.close();
  }
});
