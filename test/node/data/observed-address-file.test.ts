import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ObservedAddresses } from '../../../src/discovery/observed-addresses';
import { CopyCheck } from '../../../src/node/copies/copy-check';
import { PLACE_FILE, placeOf } from '../../../src/node/copies/place';
import { ObservedAddressFile } from '../../../src/node/data/observed-address-file';
import { NodeFiles } from '../../../src/platform/node-files';
import { Lines } from '../../discovery/nodes';

const SAVED = { 'a.test:8300': '10.0.0.1', 'b.test:8300': 'fd00::2' };
let folder: string;

async function open({ directory = 'data', clusterName = 'prod', ms = 0 } = {}) {
  const addresses = new ObservedAddresses(() => 0);
  const events = new Lines();
  const data = { files: new NodeFiles(), path: join(folder, directory), clusterId: 'a'.repeat(32) };
  const copyCheck = await CopyCheck.open({
    data,
    place: await placeOf(data.path),
    clusterName,
    advertisedHost: undefined,
    renamedTo: undefined,
    codes: [],
    doubtsEveryHost: false,
    isVouchedFor: async () => false,
    onChange: () => undefined,
    now: () => ms,
    events,
  });
  const file = await ObservedAddressFile.open({
    data,
    copyCheck,
    addresses,
    clock: { wallMicros: () => ms * 1_000 },
    events,
  });
  return { addresses, file, lines: events.lines };
}

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'ledger-addresses-'));
  mkdirSync(join(folder, 'data'));
  const { addresses, file } = await open();
  addresses.observe('a.test:8300', '::ffff:10.0.0.1');
  addresses.observe('b.test:8300', 'fd00::2');
  addresses.observe('10.0.0.3:8300', '10.0.0.4');
  await file.save();
});
afterEach(() => rmSync(folder, { recursive: true }));

test('the addresses of peers with host names survive a restart', async () => {
  const { addresses, lines } = await open({ ms: 60_000 });
  expect([addresses.toRecord(), addresses.get('b.test:8300'), lines]).toEqual([SAVED, '[fd00::2]:8300', []]);
});

test.each([{ directory: 'copy' }, { clusterName: 'staging' }, { ms: 3_600_000 }])(
  'a clone does not learn where the original cluster is: %j',
  async (clone) => {
    cpSync(join(folder, 'data'), join(folder, 'copy'), { recursive: true });
    expect((await open(clone)).addresses.toRecord()).toEqual({});
  },
);

test('a directory of 0.8.0, which has no record of its place, keeps the addresses, and its copy does not', async () => {
  rmSync(join(folder, 'data', PLACE_FILE));
  cpSync(join(folder, 'data'), join(folder, 'copy'), { recursive: true });
  expect([(await open()).addresses.toRecord(), (await open({ directory: 'copy' })).addresses.toRecord()]).toEqual([
    SAVED,
    {},
  ]);
});

test('a damaged file is reported and replaced', async () => {
  writeFileSync(join(folder, 'data', 'peer-addresses.json'), '{"owner');
  const { addresses, file, lines } = await open();
  expect(lines).toMatchObject([{ level: 'warn', message: expect.stringContaining('damaged') }]);
  addresses.observe('a.test:8300', '10.0.0.9');
  await file.save();
  expect((await open()).addresses.toRecord()).toEqual({ 'a.test:8300': '10.0.0.9' });
});
