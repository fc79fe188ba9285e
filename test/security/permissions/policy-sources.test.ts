import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterPolicy } from '../../../src/security/permissions/cluster-policy';
import { PolicyFiles } from '../../../src/security/permissions/policy-files';

const told: string[] = [];
const note = (_fields: object, message: string): void => void told.push(message);
const events = { info: note, warn: note };

beforeEach(() => {
  told.length = 0;
});

describe('the policy of the cluster', () => {
  test('applies with its roles as soon as it is committed, and can be removed', () => {
    let text = 'p, root, *, read';
    const policy = new ClusterPolicy(() => text, events);
    const mayRead = (subject: string) => policy.permissions()?.of(subject).allowsAll('read');
    expect([mayRead('root'), mayRead('shop')]).toEqual([true, false]);
    text = 'p, auditors, *, read\ng, clerks, auditors\ng, shop, clerks';
    expect([mayRead('root'), mayRead('shop')]).toEqual([false, true]);
    text = '';
    expect(policy.permissions()).toBeUndefined();
  });

  test('admits no caller while it is unusable, and quotes it only in the log', () => {
    let text = 'p, secret-name';
    const policy = new ClusterPolicy(() => text, events);
    for (const _ of [1, 2])
      expect(() => policy.permissions()).toThrow(/^The policy of the cluster cannot be used; the log/);
    expect(told).toEqual([expect.stringContaining('secret-name')]);
    text = 'p, root, *, read';
    expect(policy.permissions()?.of('root').allowsAll('read')).toBe(true);
  });
});

describe('a policy in a file', () => {
  let folder: string;
  let file: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'policy-'));
    file = join(folder, 'policy.csv');
    writeFileSync(file, 'p, root, *, read\n');
  });

  afterEach(() => rmSync(folder, { recursive: true }));

  test('is reloaded when it changes, and kept if the new one is invalid', async () => {
    const policy = await PolicyFiles.open({ policy: file }, events);
    const may = (subject: string) => policy.permissions().of(subject).allowsAll('read');
    expect([may('root'), may('shop')]).toEqual([true, false]);
    writeFileSync(file, 'p, shop, *, raed\n');
    await policy.refresh();
    await policy.refresh();
    expect([may('root'), may('shop')]).toEqual([true, false]);
    expect(told).toEqual([expect.stringContaining('the old one stays in force: Line 1 of the policy')]);
    writeFileSync(file, 'p, shop, *, read\n');
    await policy.refresh();
    expect([may('root'), may('shop')]).toEqual([false, true]);
  });

  test('stops the start if it cannot be used', async () => {
    await expect(PolicyFiles.open({ policy: join(folder, 'none') }, events)).rejects.toMatchObject({ exitCode: 2 });
  });
});
