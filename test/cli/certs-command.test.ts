import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { runCommand } from './node-command';

let folder: string;
let dir: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'ledger-certs-'));
  dir = join(folder, `it's: a #long "path" ${'with spaces '.repeat(8)}\\ $HOME\nü`);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test('`certs node` prints a YAML document for each node, whatever its name and path', async () => {
  const names = ['node-1', '007', '1e3', 'true', 'null', 'no'];
  const { code, stdout } = await runCommand(['certs', 'node', ...names, '--dir', dir]);
  expect(code).toBe(0);
  for (const version of ['1.1', '1.2'] as const) {
    const documents = parseAllDocuments(stdout, { version });
    expect(documents.flatMap(({ errors }) => errors)).toEqual([]);
    const settings = documents.map((document) => document.toJS() as Record<string, string>);
    expect(settings.map((one) => one['node-name'])).toEqual(names);
    for (const { 'node-name': name, ...files } of settings) {
      expect(files['peer-tls-key-file']).toBe(join(dir, 'nodes', name!, 'peer.key'));
      expect(Object.values(files).filter((path) => existsSync(path))).toHaveLength(7);
    }
  }
});

test('`certs client` prints a command whose paths survive the shell', async () => {
  const { stdout } = await runCommand(['certs', 'client', 'root', '--dir', dir]);
  const words = execFileSync('sh', ['-c', `ledger() { printf '%s\\0' "$@"; }; ${stdout}`], { encoding: 'utf8' });
  const [ca, cert, key] = ['ca.crt', 'client.crt', 'client.key'].map((name) => join(dir, 'clients', 'root', name));
  expect(words.split('\0')).toEqual(['--ca', ca, '--cert', cert, '--key', key, 'status', '']);
});

test('the key of an authority is not overwritten when its certificate is missing', async () => {
  const own = join(folder, 'without-certificate');
  await runCommand(['certs', 'client', 'root', '--dir', own]);
  const key = readFileSync(join(own, 'ca.key'), 'utf8');
  rmSync(join(own, 'ca.crt'));
  const { code, stderr } = await runCommand(['certs', 'client', 'shop', '--dir', own]);
  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining('ca.crt is missing') });
  expect(readFileSync(join(own, 'ca.key'), 'utf8')).toBe(key);
});
