import { describeUnless } from '../support/optional-tests';
import { eventually } from '../support/until';
import { ComposeProject } from './harness/compose-project';
import { postgresPrograms } from './harness/image';
import { missingForHarness } from './harness/platform';

const missing =
  missingForHarness('docker-compose') ?? (postgresPrograms() ? undefined : 'there is no Postgres in /usr');
/** The folder in which `node1` has the files of the client `root`. */
const CLIENT_FOLDER = '/mnt/certificates/certs/clients/root';
const CLIENT_FILES = { '--ca': 'ca.crt', '--cert': 'client.crt', '--key': 'client.key' };

describeUnless(missing, 'the services of the Compose files', () => {
  let project: ComposeProject;
  beforeEach(async () => void (project = await ComposeProject.create()));
  afterEach(() => project.close());

  test.each([
    ['compose.yaml', false],
    ['compose-tls.yaml', true],
  ])('those of %s keep every payment while each node returns at a new address', async (file, hasTls) => {
    const files = hasTls ? Object.entries(CLIENT_FILES) : [];
    const flags = files.flatMap(([flag, name]) => [flag, `${CLIENT_FOLDER}/${name}`]);
    const ledger = (...words: string[]): Promise<string> =>
      project.exec('node1', 'ledger', '--addr', 'node1:8300', ...flags, ...words);
    const untilThreeVoters = (): Promise<unknown> =>
      eventually('three voters', async () => (await ledger('members')).match(/\bvoter\b/g)?.length === 3);

    await project.up(file);
    expect(project.nodes).toEqual(['node1', 'node2', 'node3']);
    await untilThreeVoters();
    if (hasTls) expect(await ledger('policy', 'get')).toContain('p, reader, *, read');
    const contents = files.map(async ([, name]) => [
      name,
      await project.exec('node1', 'cat', `${CLIENT_FOLDER}/${name}`),
    ]);
    const client = hasTls ? Object.fromEntries(await Promise.all(contents)) : undefined;
    const payments = await project.startPayments('node1', client);

    for (const node of project.nodes) {
      expect(await project.stop(node)).toBe(0);
      await project.start(node);
      await project.untilHealthy(node);
      await payments.untilMore();
    }
    await payments.finish();

    const { id } = payments.acknowledged.at(-1)!;
    expect(await project.down()).toMatchObject({ node1: 0, node2: 0, node3: 0 });
    await project.up(file);
    await untilThreeVoters();
    // The statement comes from Postgres.
    await eventually('the last payment in the history', async () =>
      (await ledger('statement', 'shop', '--newest-first')).includes(id),
    );
    expect(await project.exec('node1', 'ls', '/var/lib/ledger-archive')).not.toBe('');
  });
});
