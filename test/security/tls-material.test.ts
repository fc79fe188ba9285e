import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Authority } from '../../src/security/authority';
// This import must come after the authority module, which loads this package's prerequisites.
import { X509Certificate } from '@peculiar/x509';
import { checkTlsMaterial, readTlsFiles } from '../../src/security/tls-material';

const DAY = 86_400_000;
const BOTH = ['serverAuth', 'clientAuth'];

describe('files that a node cannot start with', () => {
  let folder;
  let authority;
  let files;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-tls-'));
    files = { cert: join(folder, 'cert'), key: join(folder, 'key'), ca: join(folder, 'ca') };
    authority = await Authority.create('nodes', 100);
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  async function check(request = {}, change = {}, use = 'peer') {
    const pair = await authority.issue({ commonName: 'node-1', uses: BOTH, days: 90, ...request });
    const content = { ...pair, ca: authority.pair.cert, ...change };
    for (const [part, path] of Object.entries(files)) writeFileSync(path, content[part]);
    checkTlsMaterial(await readTlsFiles(use, files), { use, files, nodeName: 'node-1', now: Date.now() });
  }

  test('valid files are accepted', async () => {
    await check();
    await check({ uses: ['serverAuth'], commonName: 'anything' }, {}, 'server');
  });

  test('a certificate names its issuer byte for byte, as Go requires', async () => {
    const { cert } = await authority.issue({ commonName: 'node-1', uses: BOTH, days: 90 });
    const issued = new X509Certificate(cert);
    const own = new X509Certificate(authority.pair.cert);
    expect(Buffer.from(issued.issuerName.toArrayBuffer())).toEqual(Buffer.from(own.subjectName.toArrayBuffer()));
  });

  test.each([
    ['expired', { from: Date.now() - 100 * DAY }, 'cert-file', 'it expired on'],
    ['not valid yet', { from: Date.now() + 2 * DAY }, 'cert-file', 'it is not valid before'],
    ['of another node', { commonName: 'node-2' }, 'cert-file', 'it names "node-2", not the node "node-1"'],
    ['of a client', { uses: ['clientAuth'] }, 'cert-file', 'it is not for peers'],
    ['of a server for clients', { uses: ['serverAuth'] }, 'cert-file', 'it is not for peers'],
  ])('a certificate that is %s', async (_what, request, flag, why) => {
    await expect(check(request)).rejects.toMatchObject({ exitCode: 2, message: expect.stringContaining(why) });
    await expect(check(request)).rejects.toThrow(`--peer-tls-${flag} ${files.cert}: `);
  });

  test('parts that do not match, or are of the wrong type', async () => {
    const other = await Authority.create('others', 100);
    await expect(check({}, { key: other.pair.key })).rejects.toThrow(
      'key: this key does not belong to the certificate',
    );
    await expect(check({}, { ca: other.pair.cert })).rejects.toThrow('no authority in');
    await expect(check({}, { cert: 'x' })).rejects.toThrow('cert: there is no certificate in PEM format');
    await expect(check({}, { key: authority.pair.cert })).rejects.toThrow('key: there is no private key in PEM format');
    const damaged = authority.pair.cert.replace(/[A-Z]{4}/, 'AAAA');
    await expect(check({}, { ca: damaged })).rejects.toThrow(/ca: |no authority in/);
    await expect(readTlsFiles('server', { ...files, key: join(folder, 'none') })).rejects.toThrow(
      `--server-tls-key-file ${join(folder, 'none')}: cannot be read`,
    );
  });
});
