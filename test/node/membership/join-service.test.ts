import { JoinService, type Adoption } from '../../../src/node/membership/join-service';
import { decodeJson, encodeJson } from '../../../src/group/peers/peer-calls';
import { StartupError } from '../../../src/platform/startup-error';
import type { IncomingCall } from '../../../src/raft/transport';
import { CLUSTER, idOf, nameOf, rpcOf } from './members';

const LEADER = { clusterId: CLUSTER, nodeId: idOf(1), nodeName: nameOf(1) };
const call = (body: object): IncomingCall => ({
  from: LEADER.nodeId,
  peer: LEADER,
  group: 0,
  body: encodeJson(body),
  deadline: 0,
});
const adopt = (rest: object = {}): IncomingCall =>
  call({ clusterId: CLUSTER, partitions: 1, nodeId: idOf(2), ...rest });
const refuse = (rest: object = {}): IncomingCall => call({ nodeId: idOf(2), reason: 'the name is taken', ...rest });

describe('JoinService', () => {
  let clusterId: string;
  let saved: Adoption[];
  let save: (adoption: Adoption) => Promise<void>;
  let service: JoinService;
  const identity = () => ({ clusterId, nodeId: idOf(2), name: nameOf(2), rpcAddr: rpcOf(2), rulesVersion: 3 });

  beforeEach(() => {
    clusterId = '';
    saved = [];
    save = async (adoption) => {
      saved.push(adoption);
      clusterId = adoption.clusterId;
    };
    service = new JoinService({ identity, save: (adoption) => save(adoption) });
  });

  test('identifies itself to any caller', async () => {
    const expected = { clusterId: '', nodeId: idOf(2), name: nameOf(2), rpcAddr: rpcOf(2), rulesVersion: 3 };
    expect(decodeJson(await service.identify(call({})))).toEqual(expected);
  });

  test('is adopted once, and stores that before it confirms to the leader', async () => {
    const adopted = service.waitForAdoption();
    await service.adopt(adopt());
    expect(saved).toEqual([{ clusterId: CLUSTER, partitions: 1 }]);
    expect(await adopted).toEqual({ clusterId: CLUSTER, partitions: 1 });
    await service.adopt(adopt());
    expect(saved).toHaveLength(1);
  });

  test('only the removed member accepts a removal notice', async () => {
    let removed = 0;
    const told = new JoinService({ identity, save: (adoption) => save(adoption), onRemoved: () => (removed += 1) });
    await expect(told.removed(call({ nodeId: idOf(2) }))).rejects.toMatchObject({ reason: 'NOT_JOINING' });
    clusterId = CLUSTER;
    await expect(told.removed(call({ nodeId: idOf(3) }))).rejects.toMatchObject({ reason: 'NOT_ME' });
    expect(removed).toBe(0);
    await told.removed(call({ nodeId: idOf(2) }));
    expect(removed).toBe(1);
  });

  test('is adopted or refused only by a cluster to which there is no objection', async () => {
    const wanted = 'd'.repeat(32);
    const adopted = service.waitForAdoption(async (id) =>
      id === wanted ? undefined : `${id} is not behind the addresses`,
    );
    await expect(service.adopt(adopt())).rejects.toMatchObject({
      reason: 'NOT_TOLD_TO_JOIN',
      message: /is not behind/,
    });
    await expect(service.refuse(refuse())).rejects.toMatchObject({ reason: 'NOT_TOLD_TO_JOIN' });
    expect(saved).toEqual([]);
    await service.adopt(adopt({ clusterId: wanted }));
    expect(await adopted).toMatchObject({ clusterId: wanted });
  });

  test('an objection that cannot be decided ends the wait', async () => {
    const waiting = service.waitForAdoption(() => Promise.reject(new StartupError('two clusters', 2)));
    const [answer, outcome] = await Promise.allSettled([service.adopt(adopt()), waiting]);
    expect(answer).toMatchObject({ status: 'rejected', reason: { message: 'two clusters' } });
    expect(outcome).toMatchObject({ status: 'rejected', reason: { message: 'two clusters' } });
  });

  test('bootstrapping and being adopted exclude each other', async () => {
    const entered = service.waitForAdoption();
    const own = { clusterId: 'd'.repeat(32), partitions: 1 };
    expect(await service.enter(own, () => save(own))).toBe(true);
    expect(await entered).toEqual(own);
    await expect(service.adopt(adopt())).rejects.toMatchObject({ reason: 'NOT_JOINING' });
    expect(await service.enter({ clusterId: CLUSTER, partitions: 1 }, () => Promise.reject(new Error('no')))).toBe(
      false,
    );
    expect(saved).toEqual([own]);
  });

  test('joins no second cluster', async () => {
    const adopted = service.waitForAdoption();
    await service.adopt(adopt());
    await adopted;
    const other = service.adopt(adopt({ clusterId: 'd'.repeat(32) }));
    await expect(other).rejects.toMatchObject({ code: 'FAILED_PRECONDITION', reason: 'NOT_JOINING' });
    expect(clusterId).toBe(CLUSTER);
  });

  test('a node that looks for no cluster is not adopted', async () => {
    await expect(service.adopt(adopt())).rejects.toMatchObject({ reason: 'NOT_JOINING' });
    expect(saved).toEqual([]);
  });

  test.each([
    ['for another node', { nodeId: idOf(3) }, 'NOT_ME'],
    ['into a cluster without an id', { clusterId: '' }, 'CLUSTER_ID_INVALID'],
    ['into a cluster with a bad id', { clusterId: `${'c'.repeat(31)}G` }, 'CLUSTER_ID_INVALID'],
  ])('an adoption %s is refused', async (_what, rest, reason) => {
    void service.waitForAdoption();
    await expect(service.adopt(adopt(rest))).rejects.toMatchObject({ reason });
    expect(saved).toEqual([]);
  });

  test.each([{ partitions: 'many' }, { partitions: 1.5 }, { clusterId: 7 }, { nodeId: undefined }])(
    'an adoption with %j is malformed',
    async (rest) => {
      void service.waitForAdoption();
      await expect(service.adopt(adopt(rest))).rejects.toThrow('A peer sent a JSON body');
      expect(saved).toEqual([]);
    },
  );

  test('a refusal ends the wait with the reason, as wrong usage', async () => {
    const waiting = service.waitForAdoption();
    const [, outcome] = await Promise.allSettled([service.refuse(refuse()), waiting]);
    expect(outcome).toMatchObject({ status: 'rejected' });
    await expect(waiting).rejects.toThrow(StartupError);
    await expect(waiting).rejects.toMatchObject({
      exitCode: 2,
      message: expect.stringContaining('the name is taken') as string,
    });
  });

  test('a node whose program is too old says which rules the cluster requires', async () => {
    const waiting = service.waitForAdoption();
    const [, outcome] = await Promise.allSettled([service.refuse(refuse({ requiredRules: 5 })), waiting]);
    const message = expect.stringMatching(/version 5 of .* up to version 3\. Install a release that knows version 5/);
    expect(outcome).toMatchObject({ reason: { exitCode: 2, message: message as string } });
  });

  test('a refusal changes nothing if it is for another node, or if this node has a cluster', async () => {
    const adopted = service.waitForAdoption();
    await expect(service.refuse(refuse({ nodeId: idOf(3) }))).rejects.toMatchObject({ reason: 'NOT_ME' });
    await service.adopt(adopt());
    await service.refuse(refuse());
    expect(await adopted).toMatchObject({ clusterId: CLUSTER });
  });

  test('a failure to store the adoption ends the wait, so that the node does not continue without it', async () => {
    const waiting = service.waitForAdoption();
    save = () => Promise.reject(new Error('disk full'));
    const [answer, outcome] = await Promise.allSettled([service.adopt(adopt()), waiting]);
    expect(answer).toMatchObject({ status: 'rejected', reason: { message: 'disk full' } });
    expect(outcome).toMatchObject({ status: 'rejected', reason: { message: 'disk full' } });
  });
});
