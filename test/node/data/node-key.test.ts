import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { generateKeyPairSync } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { KEY_FILE, loadNodeKey } from '../../../src/node/data/node-key';
import { StartupError } from '../../../src/platform/startup-error';
import { isSignedByItsKey, signHead } from '../../../src/proof/signed-head';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ledger-key-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const path = (): string => join(folder, KEY_FILE);

describe('the key of a node', () => {
  test('is created once, is readable only by its owner, and persists', async () => {
    const first = await loadNodeKey(folder);
    expect(statSync(path()).mode & 0o777).toBe(0o600);
    expect(readdirSync(folder)).toEqual([KEY_FILE]);
    const again = await loadNodeKey(folder);
    expect(again.publicKey).toEqual(first.publicKey);
    expect(first.publicKey).toHaveLength(32);
    const head = {
      clusterId: 'ab'.repeat(16),
      group: 0,
      nodeId: 'cd'.repeat(8),
      size: 1,
      root: Buffer.alloc(32),
      nextOffset: 0,
      time: 0,
    };
    const signed = signHead(head, first.privateKey);
    expect(signed.publicKey).toEqual(again.publicKey);
    expect(isSignedByItsKey(signed)).toBe(true);
  });

  test('differs between folders', async () => {
    const other = mkdtempSync(join(tmpdir(), 'ledger-key-'));
    try {
      expect((await loadNodeKey(other)).publicKey).not.toEqual((await loadNodeKey(folder)).publicKey);
    } finally {
      rmSync(other, { recursive: true, force: true });
    }
  });

  test('is made private again after a volume mount has given the group access', async () => {
    const { publicKey } = await loadNodeKey(folder);
    chmodSync(path(), 0o660);
    expect((await loadNodeKey(folder)).publicKey).toEqual(publicKey);
    expect(statSync(path()).mode & 0o777).toBe(0o600);
  });

  test('that others may read is refused', async () => {
    await loadNodeKey(folder);
    chmodSync(path(), 0o644);
    await expect(loadNodeKey(folder)).rejects.toThrow('chmod 600');
    await expect(loadNodeKey(folder)).rejects.toBeInstanceOf(StartupError);
  });

  test('that is invalid or of another type is refused and left unchanged', async () => {
    const rsa = generateKeyPairSync('rsa', { modulusLength: 1024 }).privateKey.export({ format: 'pem', type: 'pkcs8' });
    for (const text of ['', 'nothing', rsa.toString()]) {
      writeFileSync(path(), text, { mode: 0o600 });
      await expect(loadNodeKey(folder)).rejects.toThrow('holds no Ed25519 key');
      expect(readFileSync(path(), 'utf8')).toBe(text);
    }
  });

  test('with a flipped bit is refused with the position or is the same key, never a different one', async () => {
    const { publicKey } = await loadNodeKey(folder);
    const written = readFileSync(path());
    let refused = 0;
    for (let at = 0; at < written.length * 8; at += 5) {
      const rotten = Buffer.from(written);
      rotten[at >> 3]! ^= 1 << (at & 7);
      writeFileSync(path(), rotten, { mode: 0o600 });
      const outcome = await loadNodeKey(folder).catch((error: unknown) => error);
      if (!(outcome instanceof StartupError)) expect(outcome).toMatchObject({ publicKey });
      else expect(outcome.message).toMatch(/node\.key cannot be used: .*from byte \d+ on/);
      refused += outcome instanceof StartupError ? 1 : 0;
    }
    expect(refused).toBeGreaterThan(100);
  });

  test('from before the public key was stored beside it is still used', async () => {
    const { publicKey } = await loadNodeKey(folder);
    const [own] = readFileSync(path(), 'utf8').split('-----BEGIN PUBLIC KEY-----');
    writeFileSync(path(), own!, { mode: 0o600 });
    expect((await loadNodeKey(folder)).publicKey).toEqual(publicKey);
  });

  test('that a crash left incomplete is created again', async () => {
    writeFileSync(`${path()}.new`, 'half', { mode: 0o644 });
    await loadNodeKey(folder);
    expect(readdirSync(folder)).toEqual([KEY_FILE]);
    expect(statSync(path()).mode & 0o777).toBe(0o600);
  });
});
