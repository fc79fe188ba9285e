import { describeUnless } from '../support/optional-tests';
import { testSize } from '../support/test-size';
import { eventually } from '../support/until';
import { ComposeProject } from './harness/compose-project';
import { postgresPrograms } from './harness/image';
import { missingForHarness } from './harness/platform';

const missing =
  missingForHarness('docker-compose') ?? (postgresPrograms() ? undefined : 'there is no Postgres in /usr');
/** The folder in which `node1` has the files of the client `root`. */
const CLIENT_FOLDER = '/mnt/certificates/certs/clients/root';
const CLIENT_FILES = { '--ca': 'ca.crt', '--cert': 'client.crt', '--key': 'client.key' };

export function describeServices(file: string, hasTls: boolean): void {
  describeUnless(missing, `the services of ${file}`, () => {
    let project: ComposeProject;
    beforeEach(async () => void (project = await ComposeProject.create()));
    afterEach(() => project.close());

    test('keep every payment while nodes return at new addresses', async () => {
      const files = hasTls ? Object.entries(CLIENT_FILES) : [];
      const flags = files.flatMap(([flag, name]) => [flag, `${CLIENT_FOLDER}/${name}`]);
      const ledger = (...words: string[]): Promise<string> =>
        project.exec('node1', 'ledger', '--addr', 'node1:8300', ...flags, ...words);

      await project.up(file);
      expect(project.nodes).toEqual(['node1', 'node2', 'node3']);
      await project.untilServing();
      await eventually('three voters', async () => (await ledger('members')).match(/\bvoter\b/g)?.length === 3);
      if (hasTls) expect(await ledger('policy', 'get')).toContain('p, reader, *, read');
      const contents = files.map(async ([, name]) => [
        name,
        await project.exec('node1', 'cat', `${CLIENT_FOLDER}/${name}`),
      ]);
      const client = hasTls ? Object.fromEntries(await Promise.all(contents)) : undefined;
      const payments = await project.startPayments('node1', client);

      // The payments go through the first node.
      for (const node of project.nodes.slice(0, testSize(1, 3))) {
        expect(await project.stop(node)).toBe(0);
        await project.start(node);
        await project.untilHealthy(node);
        await payments.untilMore();
      }
      await payments.finish();

      const { id } = payments.acknowledged.at(-1)!;
      // The statement comes from Postgres.
      await eventually('the last payment in the history', async () =>
        (await ledger('statement', 'shop', '--newest-first')).includes(id),
      );
      expect(await project.exec('node1', 'ls', '/var/lib/ledger-archive')).not.toBe('');
      // compose-volumes.test.ts and compose-volumes-tls.test.ts start all services again on their volumes.
      expect(await project.down()).toMatchObject({ node1: 0, node2: 0, node3: 0 });
    });
  });
}
