import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { runOffline } from '../offline/run-offline';
import { NodeCommand, runCommand } from './node-command';

const MINUTES = 180_000;
const CA = '--ca certs/clients/root/ca.crt';
const CERTIFICATE = '--cert certs/clients/root/client.crt --key certs/clients/root/client.key';

describe('the backup of a node that requires credentials', () => {
  const firstFolder = process.cwd();
  let folder: string;
  let address: string;
  let node: NodeCommand;

  const run = (line: string, env: Record<string, string> = {}) => runOffline(line.split(' '), { env });

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-backup-'));
    process.chdir(folder);
    address = `127.0.0.1:${(await freePorts(1))[0]}`;
    await run('certs node n1=127.0.0.1');
    await run('certs client root');
    const flags = [
      `--bootstrap --node-name n1 --database-url off --rpc-addr ${address} --bind-addr 127.0.0.1:0 --http-addr off`,
      '--server-tls-cert-file certs/nodes/n1/server.crt --server-tls-key-file certs/nodes/n1/server.key',
      '--server-tls-ca-file certs/nodes/n1/ca.crt',
    ];
    node = new NodeCommand(flags.join(' ').split(' '), { cwd: folder });
    await node.waitForLog('leader', MINUTES);
  }, MINUTES);

  afterAll(async () => {
    node.signal('SIGKILL');
    await node.ended;
    process.chdir(firstFolder);
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  });

  test(
    'succeeds with the options that its refusals advise',
    async () => {
      const backup = `backup --addr ${address} --to options.backup`;
      expect((await run(backup)).stderr).toContain('--ca FILE');
      expect((await run(`${backup} ${CA}`)).stderr).toContain('--cert FILE --key FILE');
      expect(await run(`${backup} ${CA} ${CERTIFICATE}`)).toMatchObject({ code: 0, stderr: '' });
    },
    MINUTES,
  );

  test(
    'takes credentials from variables too, and prefers an access key to the certificate',
    async () => {
      const env = {
        LEDGER_CA_FILE: 'certs/clients/root/ca.crt',
        LEDGER_CERT_FILE: 'certs/clients/root/client.crt',
        LEDGER_KEY_FILE: 'certs/clients/root/client.key',
      };
      const backup = `backup --addr ${address} --to variables.backup`;
      writeFileSync(join(folder, 'wrong.key'), 'wrong', { mode: 0o600 });
      expect((await run(`${backup} --access-token-file wrong.key`, env)).code).toBe(1);
      expect(await runCommand(backup.split(' '), { cwd: folder, env })).toMatchObject({ code: 0, stderr: '' });
    },
    MINUTES,
  );

  test(
    'is restored without a warning about newer rules',
    async () => {
      await run(`backup --addr ${address} --to current.backup ${CA} ${CERTIFICATE}`);
      const { stdout } = await run('restore --from current.backup --data-dir restored');
      expect(stdout).toMatch(/^start it with: .*\nthen add others/m);
    },
    MINUTES,
  );

  test(
    'is checked by verify, which finds a changed byte and a missing end',
    async () => {
      await run(`backup --addr ${address} --to stored.backup ${CA} ${CERTIFICATE}`);
      const clean = { code: 0, stdout: expect.stringMatching(/^backup of node n1 .*\nclean\n$/) };
      expect(await run('verify --from stored.backup')).toMatchObject(clean);
      const bytes = readFileSync(join(folder, 'stored.backup'));
      const changed = bytes.map((byte, at) => (at === bytes.length >> 1 ? byte ^ 1 : byte));
      for (const damaged of [changed, bytes.subarray(0, -1)]) {
        writeFileSync(join(folder, 'damaged.backup'), damaged);
        const found = { code: 1, stdout: expect.stringMatching(/^damage: .* at byte \d+/) };
        expect(await run('verify --from damaged.backup')).toMatchObject(found);
      }
    },
    MINUTES,
  );
});
