import { execFileSync } from 'node:child_process';
import { chownSync, linkSync, mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FolderStore } from '../../src/archive/store/folder-store';
import { nodeUserOf } from '../../src/cli/offline/root-handover';
import { prepareHandover } from '../../src/offline/file-ownership';
import { TIMEOUT_MS, withNode } from '../archive/restored-node';
import { runCommand } from '../cli/node-command';
import { describeUnless } from '../support/optional-tests';

const USER = 4_321;

describeUnless(process.geteuid?.() === 0 ? undefined : 'only root can give files away', 'run as root', () => {
  let folder: string;
  const at = (name: string): string => join(folder, name);
  const giveAway = (): unknown => execFileSync('chown', ['-R', `${USER}:${USER}`, folder]);
  const rootsFiles = (): string => execFileSync('find', [folder, '-user', '0'], { encoding: 'utf8' });
  beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'ledger-root-'))));
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  test(
    "the commands leave every file to the node's user",
    async () => {
      await withNode(folder, 'node', ['--bootstrap', '--database-url', 'off'], async (client) => {
        await client.openAccounts([{ name: 'a', ledger: 'USD' }]);
      });
      mkdirSync(at('node/projection'), { recursive: true });
      giveAway();
      for (const line of [
        'init --data-dir fresh/data',
        'verify --data-dir node',
        'rebuild-projection --data-dir node',
        'backup --data-dir node --to backup',
        'restore --from backup --data-dir new/restored',
        'recover --force-new-cluster --yes --data-dir node',
      ]) {
        const ended = await runCommand(line.split(' '), { cwd: folder });
        expect({ line, ...ended, left: rootsFiles() }).toMatchObject({ line, code: 0, left: '' });
      }
    },
    2 * TIMEOUT_MS,
  );

  test('a restore under a parent of root goes to the only user who wrote the archive', () => {
    const addCluster = (digit: string, uid: number): void => {
      mkdirSync(at(`archive/${digit.repeat(32)}`), { recursive: true });
      chownSync(at(`archive/${digit.repeat(32)}`), uid, uid);
    };
    addCluster('a', USER);
    expect(nodeUserOf(at('new'), at('archive')).uid).toBe(USER);
    expect(nodeUserOf(at('new'), `file://${at('archive')}`).uid).toBe(USER);
    expect(nodeUserOf(folder, at('archive')).uid).toBe(0);
    for (const from of [undefined, at('missing'), 's3://books/ledger']) expect(nodeUserOf(at('new'), from).uid).toBe(0);
    addCluster('b', USER + 1);
    expect(nodeUserOf(at('new'), at('archive')).uid).toBe(0);
  });

  test("new objects belong to the owner of their cluster's archive", async () => {
    mkdirSync(at('cluster'));
    giveAway();
    await new FolderStore(folder).put('cluster/0/expired/1', [Buffer.of(1)]);
    expect(rootsFiles()).toBe('');
  });

  test('links do not give away files outside the directory', () => {
    for (const name of ['data', 'other']) mkdirSync(at(name));
    chownSync(at('data'), USER, USER);
    const handOver = prepareHandover(at('data'));
    for (const name of ['data/new', 'other/a', 'other/b']) writeFileSync(at(name), '');
    symlinkSync(at('other'), at('data/folder'));
    symlinkSync(at('other/a'), at('data/a'));
    linkSync(at('other/b'), at('data/b'));
    handOver();
    expect(['data/new', 'other', 'other/a', 'other/b'].map((name) => statSync(at(name)).uid)).toEqual([USER, 0, 0, 0]);
  });
});
