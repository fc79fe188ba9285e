import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tagsValidationError } from '../../../src/discovery/member';
import { nodeConfig, type NodeConfig, type RawOptions } from '../../../src/node/config/node-config';
import { mergeSources } from '../../../src/node/config/sources';
import { OptionError } from '../../../src/node/config/units';
import { gossipTags, loadKeyring } from '../../../src/node/membership/gossip-setup';
import { CLUSTER, idOf } from './members';

const configOf = (flags: RawOptions = {}): NodeConfig =>
  nodeConfig(mergeSources({ 'node-name': 'n1', ...flags }, {}, undefined), false);

describe("a node's gossip tags", () => {
  test('are valid with or without a cluster', () => {
    const joining = gossipTags(configOf(), { clusterId: '', nodeId: idOf(1), partitions: 1 }, '127.0.0.1:1', 1);
    expect(joining).toMatchObject({ role: 'joining', name: 'n1', rpcAddr: '127.0.0.1:1', nonVoter: false });
    expect(tagsValidationError(joining)).toBeUndefined();
    const source = { clusterId: CLUSTER, nodeId: idOf(1), partitions: 1 };
    const member = gossipTags(configOf({ 'non-voter': true }), source, '127.0.0.1:1', 1);
    expect(member).toMatchObject({ role: 'member', clusterId: CLUSTER, nonVoter: true, partitions: 1 });
    expect(tagsValidationError(member)).toBeUndefined();
  });
});

describe('the keys of gossip', () => {
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-keys-'));
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  const load = (text: string | undefined): ReturnType<typeof loadKeyring> => {
    const path = join(folder, 'keys');
    if (text !== undefined) writeFileSync(path, text);
    return loadKeyring(configOf({ 'encrypt-key-file': text === undefined ? join(folder, 'missing') : path }));
  };

  test('are absent by default, and otherwise come from the file', async () => {
    expect(await loadKeyring(configOf())).toBeUndefined();
    expect(await load(`${Buffer.alloc(32, 1).toString('base64')}\n`)).toBeDefined();
  });

  test.each([undefined, '', 'not a key\n', `${Buffer.alloc(16).toString('base64')}\n`])(
    'a file with %j is wrong usage, and no key is shown',
    async (text) => {
      const failure = load(text);
      await expect(failure).rejects.toBeInstanceOf(OptionError);
      await expect(failure).rejects.toThrow(/^--encrypt-key-file: /);
    },
  );
});
