import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeConfig, type NodeConfig, type RawOptions } from '../../../src/node/config/node-config';
import { mergeSources } from '../../../src/node/config/sources';
import { DataDirectory, FIRST_GROUP } from '../../../src/node/data/data-directory';
import { StartupError } from '../../../src/platform/startup-error';
import { EMPTY_CONFIGURATION } from '../../../src/raft/core';
import { MAX_KNOWN_PEERS } from '../../../src/raft/stable';
import { firstConfiguration } from '../../../src/node/membership/bootstrap-plan';
import { CLUSTER, idOf, planOfOne } from '../membership/members';
import { recordedEvents } from '../recorded-events';

describe('DataDirectory', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-data-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const configOf = (flags: RawOptions = { bootstrap: true }): NodeConfig =>
    nodeConfig(mergeSources({ 'node-name': 'n1', 'data-dir': join(folder, 'data'), ...flags }, {}, undefined), false);
  const open = (flags?: RawOptions): Promise<DataDirectory> => DataDirectory.open(configOf(flags), recordedEvents());

  test('a new one has a permanent identity and belongs to no cluster', async () => {
    const data = await open();
    expect(data.nodeId).toMatch(/^[0-9a-f]{16}$/);
    expect(data).toMatchObject({ clusterId: '', partitions: 1, knownPeers: [] });
    const { nodeId } = data;
    await data.close();
    const again = await open();
    expect(again.nodeId).toBe(nodeId);
    await again.close();
  });

  test('a bootstrap makes this node alone the first configuration', async () => {
    const data = await open();
    await data.beginCluster(planOfOne(data, '127.0.0.1:1'));
    await data.close();
    const again = await open({});
    expect(again.clusterId).toBe(CLUSTER);
    const server = { id: again.nodeId, name: 'n1', rpcAddr: '127.0.0.1:1' };
    expect(again.stable.snapshot(FIRST_GROUP)).toMatchObject({
      index: 0,
      configuration: { voters: [again.nodeId], learners: [], servers: [server] },
    });
    await again.close();
  });

  test('one that was adopted has no configuration of its own', async () => {
    const data = await open({ 'start-join-addrs': '127.0.0.1:1' });
    await data.joinCluster({ clusterId: CLUSTER, partitions: 1 });
    await data.joinCluster({ clusterId: CLUSTER, partitions: 1 });
    expect(data.clusterId).toBe(CLUSTER);
    expect(data.stable.snapshot(FIRST_GROUP)).toBeUndefined();
    await data.close();
  });

  test('a bootstrap that a crash interrupted is discarded if the node joins a cluster instead', async () => {
    const data = await open();
    const joinCluster = jest.spyOn(data.stable, 'joinCluster').mockRejectedValueOnce(new Error('the power is gone'));
    const adoption = { clusterId: CLUSTER, partitions: 1 };
    await expect(data.beginCluster(planOfOne(data))).rejects.toThrow('the power is gone');
    joinCluster.mockRestore();
    await data.close();
    const again = await open({ 'start-join-addrs': '127.0.0.1:1' });
    expect(again.clusterId).toBe('');
    await again.joinCluster(adoption);
    expect(again.stable.snapshot(FIRST_GROUP)?.configuration).toEqual(EMPTY_CONFIGURATION);
    await again.close();
  });

  test('remembers its bootstrap vote, and no longer needs it once it belongs to a cluster', async () => {
    const ballot = { round: 2, proposer: idOf(1) };
    const server = { id: idOf(1), name: 'n1', rpcAddr: '127.0.0.1:1' };
    const founding = { clusterId: CLUSTER, partitions: 1, configuration: firstConfiguration([server]) };
    const data = await open();
    expect(data.vote).toBeUndefined();
    await data.saveVote({ promised: ballot });
    await data.saveVote({ promised: ballot, accepted: { ballot, founding } });
    await data.close();
    const again = await open();
    expect(again.vote).toEqual({ promised: ballot, accepted: { ballot, founding } });
    expect(again.founding).toBeUndefined();
    await again.beginCluster(founding);
    expect(again.founding).toEqual(founding);
    await again.leaveCluster();
    await again.close();
    writeFileSync(join(folder, 'data', 'founding.json'), '{"promised": 7}');
    await expect(open()).rejects.toMatchObject({ exitCode: 1, message: /founding.json is damaged: .* remove / });
    rmSync(join(folder, 'data', 'founding.json'));
    const member = await open();
    await member.beginCluster(founding);
    await member.close();
    writeFileSync(join(folder, 'data', 'founding.json'), '{"promised": ');
    await (await open({})).close();
  });

  test('an empty one without a bootstrap or join option is refused with advice each time, and stays usable', async () => {
    for (let round = 0; round < 2; round += 1) {
      await expect(open({})).rejects.toMatchObject({
        exitCode: 2,
        message: expect.stringMatching(/is empty .*--bootstrap .*--start-join-addrs/) as string,
      });
    }
    await (await open()).close();
  });

  test('nothing is created without a bootstrap or join option', async () => {
    await expect(open({})).rejects.toMatchObject({ exitCode: 2 });
    expect(readdirSync(folder)).toEqual([]);
  });

  test('one that is waiting for a cluster still needs join addresses', async () => {
    await (await open({ 'start-join-addrs': '127.0.0.1:1' })).close();
    await expect(open({})).rejects.toMatchObject({ exitCode: 2 });
  });

  test('the node name cannot change', async () => {
    await (await open()).close();
    await expect(open({ bootstrap: true, 'node-name': 'n2' })).rejects.toThrow(
      /belongs to node "n1", this one is started as "n2"/,
    );
  });

  test('is used by one process at a time', async () => {
    const data = await open();
    await expect(open()).rejects.toThrow(StartupError);
    await expect(open()).rejects.toMatchObject({ exitCode: 1 });
    await data.close();
    await (await open()).close();
  });

  test('a folder that cannot be created is reported in one sentence', async () => {
    writeFileSync(join(folder, 'data'), 'a file');
    await expect(open()).rejects.toMatchObject({
      name: 'StartupError',
      message: expect.stringMatching(/^--data-dir .*data is a file; it has to be a folder$/) as string,
    });
  });

  test('remembers a limited number of peers', async () => {
    const data = await open();
    await data.saveKnownPeers(Array.from({ length: MAX_KNOWN_PEERS + 5 }, (_, at) => `127.0.0.1:${at + 1}`));
    expect(data.knownPeers).toHaveLength(MAX_KNOWN_PEERS);
    await data.close();
    const again = await open();
    expect(again.knownPeers[0]).toBe('127.0.0.1:1');
    await again.close();
  });
});
