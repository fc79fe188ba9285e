import { cpSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ArchiveError } from '../../../src/archive/archive-error';
import type { ArchiveActivity } from '../../../src/archive/archive-guard';
import { KnownArchives } from '../../../src/archive/known-archives';
import { awaitsConfirmation, CopyCheck, type CopyCheckOptions } from '../../../src/node/copies/copy-check';
import { type Place, PLACE_FILE, PlaceFiles, placeOf } from '../../../src/node/copies/place';
import { MemoryFiles } from '../../../src/platform/memory-files';
import { NodeFiles } from '../../../src/platform/node-files';

type Start = Partial<CopyCheckOptions> & { readonly at?: Partial<Place>; readonly name?: string };

const files = new NodeFiles();
const A_CODE = expect.stringMatching(/^[a-z]{10}$/);
const ON_A_MACHINE = { machine: { id: 'one', hardware: ['aa', 'bb'] } };
let folder: string;
let now: number;
let heads: number;

beforeEach(() => {
  [folder, now, heads] = [mkdtempSync(join(tmpdir(), 'ledger-copies-')), 0, 0];
  mkdirSync(join(folder, 'data', 'stable'), { recursive: true });
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const copy = (from: string, to: string) => cpSync(join(folder, from), join(folder, to), { recursive: true });
const filesOf = (name: string) => new PlaceFiles(files, join(folder, name));
const codeOf = ({ request }: CopyCheck) => /--confirm (\w+)/.exec(request?.advice ?? '')?.[1];
const archiveActivity = async () =>
  ({ head: { last: { index: 1 }, completeUntil: heads }, intervalMs: 30_000 }) as ArchiveActivity;

/** The directories are real, whereas the node seems to run in the container `original`. */
async function placeIn(name: string, at: Partial<Place> = {}): Promise<Place> {
  return { ...(await placeOf(join(folder, name))), host: 'original', machine: undefined, ...at };
}

async function start({ name = 'data', at, ...options }: Start = {}): Promise<CopyCheck> {
  const check = await CopyCheck.open({
    data: { files, path: join(folder, name), clusterId: 'a'.repeat(32) },
    place: await placeIn(name, at),
    clusterName: 'live',
    advertisedHost: undefined,
    renamedTo: undefined,
    codes: [],
    doubtsEveryHost: false,
    isVouchedFor: async () => false,
    onChange: () => undefined,
    now: () => now,
    events: { debug: jest.fn(), info: jest.fn(), warn: jest.fn(), error: jest.fn() },
    ...options,
  });
  await check.step();
  return check;
}

/** Lists what the node may do. */
function rights(check: CopyCheck): string {
  const { mayContactPeers: peers, mayChangeMembers: members, mayUseDatabase: database } = check;
  const all = { peers, members, database, webhooks: check.mayPostWebhooks, archive: check.isOriginal };
  return Object.entries(all)
    .flatMap(([name, isAllowed]) => (isAllowed ? name : []))
    .join(' ');
}
const ALL = 'peers members database webhooks archive';
const WATCHING = 'peers members database';

async function after(check: CopyCheck, ms: number): Promise<string> {
  now += ms;
  await check.step();
  return rights(check);
}

test('a restart, a renamed directory and a new container need no confirmation', async () => {
  await start();
  expect(rights(await start())).toBe(ALL);
  renameSync(join(folder, 'data'), join(folder, 'renamed'));
  expect(await awaitsConfirmation(filesOf('renamed'), await placeIn('renamed'))).toBe(false);
  expect(rights(await start({ name: 'renamed', at: { host: 'new container' } }))).toBe(ALL);
});

test.each<[string, Start, Start, string]>([
  ['other bridges after a reboot', { at: ON_A_MACHINE }, { at: { ...ON_A_MACHINE, host: 'other' } }, ALL],
  ['one new network card', { at: ON_A_MACHINE }, { at: { machine: { id: 'two', hardware: ['bb', 'cc'] } } }, ALL],
  ['an image on other hardware', { at: ON_A_MACHINE }, { at: { machine: { id: 'one', hardware: ['cc'] } } }, ''],
  ['another id without hardware', { at: ON_A_MACHINE }, { at: { machine: { id: 'two', hardware: [] } } }, ''],
  ['a move into a container', { at: ON_A_MACHINE }, { at: { host: 'container' } }, ALL],
  ['another namespace', { advertisedHost: 'a-0.a.live.svc' }, { advertisedHost: 'a-0.a.test.svc' }, ''],
  ['another name in one domain', { advertisedHost: 'ip-1.internal' }, { advertisedHost: 'ip-2.internal' }, ALL],
  ['another IP address', { advertisedHost: '10.0.0.1' }, { advertisedHost: '10.1.1.1' }, ALL],
  ['an unknown time of creation', { at: { directory: '7 0' } }, { at: { directory: '7 12.5' } }, ALL],
  ['a reused inode', { at: { directory: '7 11' } }, { at: { directory: '7 12.5' } }, ''],
  ['another inode without a time', { at: { directory: '7 0' } }, { at: { directory: '8 0' } }, ''],
  ['a new container with --archive-takeover off', {}, { at: { host: 'new' }, doubtsEveryHost: true }, 'peers'],
])('%s', async (_, first, second, expected) => {
  await start(first);
  expect(rights(await start(second))).toBe(expected);
});

test.each([
  ['live', 'staging', 'original', undefined, false],
  ['live', '', 'clone', undefined, false],
  ['', 'staging', 'clone', undefined, false],
  ['live', 'staging', 'clone', 'live', false],
  ['live', 'live', 'replacement', undefined, true],
  ['live', '', 'original', undefined, true],
  ['', 'books', 'original', undefined, true],
  ['live', '', 'replacement', 'books', true],
  ['', 'books', 'replacement', 'books', true],
])('"%s" may act as "%s" on the %s host with --archive-renamed-to %s: %s', async (old, name, host, renamedTo, may) => {
  await start({ clusterName: old });
  const renamed = { clusterName: name, renamedTo, at: { host } };
  expect(rights(await start(renamed))).toBe(may ? ALL : 'peers');
  expect(rights(await start({ ...renamed, isVouchedFor: async () => true }))).toBe(ALL);
});

describe('a copied directory', () => {
  beforeEach(() => start().then(() => copy('data', 'copy')));

  test('does nothing outside itself, whoever vouches for it and however often it starts', async () => {
    const start1 = await start({ name: 'copy', isVouchedFor: async () => true, codes: ['abcdefghij'] });
    expect([rights(start1), codeOf(start1)]).toEqual(['', A_CODE]);
    expect(start1.request?.advice).toContain(`ledger-node confirm --data-dir ${join(folder, 'copy')}`);
    expect(codeOf(await start({ name: 'copy' }))).toBe(codeOf(start1));
  });

  test('is confirmed by its code, which confirms no other copy', async () => {
    const codes = [codeOf(await start({ name: 'copy' }))];
    copy('data', 'sibling');
    copy('copy', 'early');
    expect(rights(await start({ name: 'copy', codes }))).toBe(ALL);
    copy('copy', 'late');
    for (const name of ['sibling', 'early', 'late']) expect(rights(await start({ name, codes }))).toBe('');
    expect(rights(await start({ name: 'copy' }))).toBe(ALL);
  });

  test('is confirmed by the command while it runs, and the file confirms no other copy', async () => {
    const check = await start({ name: 'copy' });
    await filesOf('copy').confirm(await placeIn('copy'));
    copy('copy', 'other');
    expect([await after(check, 0), rights(await start({ name: 'other' }))]).toEqual([ALL, '']);
  });
});

describe('a new container with an archive', () => {
  const moved = { archiveActivity, at: { host: 'new' } };
  beforeEach(() => start());

  test("goes on after two of the original's intervals, despite one late head", async () => {
    const check = await start(moved);
    heads++;
    for (const ms of [1_000, 59_000]) expect(await after(check, ms)).toBe(WATCHING);
    expect(rights(await start(moved))).toBe(WATCHING);
    expect([await after(check, 1_000), rights(await start(moved))]).toEqual([ALL, ALL]);
  });

  test('goes on at once if a member vouches for it, and otherwise waits while the archive is away', async () => {
    const away = { ...moved, archiveActivity: () => Promise.reject(new ArchiveError('unmounted')) };
    expect(await after(await start(away), 600_000)).toBe(WATCHING);
    expect(rights(await start({ ...away, isVouchedFor: async () => true }))).toBe(ALL);
  });

  test('is a copy once it has seen the original write, and a confirmation counts only after that has stopped', async () => {
    const seeWrites = async (check: CopyCheck): Promise<string | undefined> => {
      for (let i = 0; i < 2; i++, await after(check, 30_000)) heads++;
      expect(rights(check)).toBe('peers');
      return codeOf(check);
    };
    const first = await seeWrites(await start(moved));
    expect(await after(await start(moved), 600_000)).toBe('peers');
    const second = await seeWrites(await start({ ...moved, codes: [first] }));
    expect(await after(await start({ ...moved, codes: [first] }), 600_000)).toBe('peers');
    expect(await after(await start({ ...moved, codes: [second] }), 60_000)).toBe(ALL);
  });

  test('does not archive at once without its record, even under another URL', async () => {
    rmSync(join(folder, 'data', PLACE_FILE));
    expect((await start(moved)).isOriginal).toBe(false);
  });
});

test('a node that has met its original does not take its place later', async () => {
  await (await start()).noteDuplicate();
  expect(rights(await start({ isVouchedFor: async () => true }))).toBe('');
});

test('a directory of release 0.8.0 is recognized by the record of its archive', async () => {
  const writer = { clusterName: 'live', machine: 'original', directory: (await placeIn('data')).directory };
  await new KnownArchives(files, join(folder, 'data')).save({ address: 'archive/', writer });
  copy('data', 'copy');
  expect(rights(await start({ archiveActivity }))).toBe(ALL);
  expect(await awaitsConfirmation(filesOf('copy'), await placeIn('copy'))).toBe(true);
  expect(rights(await start({ name: 'copy', archiveActivity }))).toBe('');
});

test('a restored directory allows only administration until it is confirmed, even if its record is damaged', async () => {
  await filesOf('data').markRestore();
  await start();
  writeFileSync(join(folder, 'data', PLACE_FILE), '{');
  const check = await start({ isVouchedFor: async () => true });
  expect([check.allowsOnlyAdministration, rights(check)]).toEqual([true, 'peers']);
  await start({ codes: [codeOf(check)] });
  const restarted = await start();
  expect([restarted.allowsOnlyAdministration, rights(restarted)]).toEqual([false, ALL]);
});

test('a damaged byte of the record is no move', async () => {
  await start({ at: { directory: '7 11' } });
  const path = join(folder, 'data', PLACE_FILE);
  writeFileSync(path, readFileSync(path, 'utf8').replace('7 11', '7 13'));
  expect(rights(await start({ at: { directory: '7 11' } }))).toBe(ALL);
});

test('a node starts on a full disk, and keeps trying to record its place', async () => {
  const full = new MemoryFiles(0);
  await full.makeDirectory('/data');
  const check = await start({ data: { files: full, path: '/data', clusterId: 'a'.repeat(32) } });
  expect([rights(check), check.isSettled]).toEqual([ALL, false]);
});
