import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { testUnless } from '../support/optional-tests';
import { buildRelease, missingCommit } from '../support/released-build';
import { eventually } from '../support/until';
import { ComposeProject } from './harness/compose-project';
import { postgresPrograms } from './harness/image';
import { missingForHarness } from './harness/platform';

/** Release 0.8.0. */
const RELEASE = '61de4370';

const missing =
  missingForHarness('docker-compose') ??
  missingCommit(RELEASE) ??
  (postgresPrograms() ? undefined : 'there is no Postgres in /usr');

/** Runs `ledger` in the container of `node1`. */
type Ledger = (command: string) => Promise<string>;

/**
 * Declares a test that begins with the running services of a Compose file of the last release, where `shop` has 12.50.
 * @param flags the flags that `ledger` needs to reach these nodes
 */
export function testAfterRelease(
  name: string,
  { file, flags }: { readonly file: string; readonly flags: readonly string[] },
  run: (project: ComposeProject, ledger: Ledger) => Promise<void>,
): void {
  testUnless(missing, name, async () => {
    const released = mkdtempSync(join(tmpdir(), 'ledger-release-'));
    const project = await ComposeProject.create();
    const ledger: Ledger = (command) =>
      project.exec('node1', 'ledger', '--addr', 'node1:8300', '--timeout', '2m', ...flags, ...command.split(' '));
    try {
      chmodSync(buildRelease(RELEASE, released, ['docker', 'deploy', 'vendor', 'LICENSE']), 0o755);
      chmodSync(join(released, 'dist', 'cli', 'ledger.js'), 0o755);
      await project.up(file, released);
      await project.untilServing();
      await eventually('three voters', async () => (await ledger('members')).match(/\bvoter\b/g)?.length === 3);
      await ledger('create-ledger EUR --auto-open --min-balance none');
      await ledger('transfer bank shop 12.50 --ledger EUR --id order-1');
      await run(project, ledger);
    } finally {
      await project.close();
      rmSync(released, { recursive: true });
    }
  });
}
