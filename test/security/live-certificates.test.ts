import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Authority } from '../../src/security/authority';
import { LiveCertificates } from '../../src/security/live-certificates';

const DAY = 86_400_000;

describe('certificates whose files change', () => {
  let folder;
  let files;
  let authority;
  let lines;
  let issuedAt;
  let now;
  let certificates;

  const save = ({ cert, key }) => {
    writeFileSync(files.cert, cert);
    writeFileSync(files.key, key);
  };
  const issue = (days) => authority.issue({ commonName: 'node-1', uses: ['serverAuth'], days, from: issuedAt });

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-live-'));
    files = { cert: join(folder, 'cert'), key: join(folder, 'key') };
    authority = await Authority.create('test', 1_000);
    lines = [];
    issuedAt = Date.now();
    // Certificate times have a resolution of whole seconds.
    now = issuedAt + 1_000;
    save(await issue(40));
    const log = (_fields, message) => lines.push(message);
    certificates = await LiveCertificates.open({
      use: 'server',
      files,
      nodeName: 'node-1',
      events: { info: log, warn: log },
      now: () => now,
    });
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  test('a new pair is loaded and passed on', async () => {
    const heard = [];
    certificates.onChange((material) => heard.push(material.cert.toString()));
    await certificates.refresh();
    const pair = await issue(50);
    save(pair);
    await certificates.refresh();
    await certificates.refresh();
    expect(heard).toEqual([pair.cert]);
    expect(lines).toEqual(['loaded new server certificates']);
  });

  test('an invalid pair is reported once, and the old one is kept', async () => {
    const before = certificates.material;
    writeFileSync(files.key, (await issue(50)).key);
    // The first failure is not reported, because the certificate and key may be in the middle of being written.
    await certificates.refresh();
    expect(lines).toEqual([]);
    for (let i = 0; i < 3; i += 1) await certificates.refresh();
    expect(lines).toEqual([expect.stringContaining('this key does not belong to the certificate')]);
    expect(certificates.material).toBe(before);
  });

  test('a daily warning starts thirty days before expiry', async () => {
    expect(lines).toEqual([]);
    now += 11 * DAY;
    for (let i = 0; i < 3; i += 1) await certificates.refresh();
    expect(lines).toEqual([expect.stringContaining('a certificate expires in 28 days')]);
    now += 30 * DAY;
    await certificates.refresh();
    expect(lines[1]).toContain('a certificate has expired');
  });
});
