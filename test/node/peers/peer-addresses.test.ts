import { PeerAddresses } from '../../../src/node/peers/peer-addresses';
import { CLUSTER, configurationOf, gossiped, idOf, nameOf, rpcOf } from '../membership/members';

class Links {
  readonly open = new Map<string, string>();
  readonly told: string[] = [];

  setAddress(id: string, address: string): void {
    this.told.push(id);
    this.open.set(id, address);
  }

  removePeer(id: string): void {
    this.open.delete(id);
  }

  now(): Record<string, string> {
    return Object.fromEntries([...this.open].sort());
  }
}

describe('PeerAddresses', () => {
  let links: Links;
  let addresses: PeerAddresses;
  beforeEach(() => {
    links = new Links();
    addresses = new PeerAddresses(idOf(1), links);
  });
  const { servers } = configurationOf([1, 2, 3]);
  const server = (number: number, rpcAddr = rpcOf(number)) => ({ id: idOf(number), name: nameOf(number), rpcAddr });

  test("uses the log's addresses until gossip arrives, and does not list the node itself", () => {
    for (const one of servers) addresses.addIfUnknown(one);
    expect(links.now()).toEqual({ [idOf(2)]: rpcOf(2), [idOf(3)]: rpcOf(3) });
    addresses.addIfUnknown(server(2, '127.0.0.1:7'));
    expect(links.open.get(idOf(2))).toBe(rpcOf(2));
  });

  test('prefers the latest address that a member advertises itself', () => {
    const moved = gossiped(2, { incarnation: 2, gossipAddr: '127.0.0.1:5', tags: { rpcAddr: '127.0.0.1:7' } });
    addresses.refresh(
      servers,
      [gossiped(1), gossiped(2, { state: 'suspect' }), moved, gossiped(3, { state: 'failed' })],
      CLUSTER,
    );
    expect(links.now()).toEqual({ [idOf(2)]: '127.0.0.1:7', [idOf(3)]: rpcOf(3) });
    addresses.addIfUnknown(server(2));
    expect(links.open.get(idOf(2))).toBe('127.0.0.1:7');
  });

  test('a removed node that a partition still lists is reached at its last address, not at its first', () => {
    const moved = gossiped(3, { state: 'left', tags: { rpcAddr: '127.0.0.1:7' } });
    addresses.refresh(servers.slice(0, 2), [gossiped(2), moved], CLUSTER, servers);
    expect(links.open.get(idOf(3))).toBe('127.0.0.1:7');
  });

  test('a newcomer finds the members before its log names them', () => {
    addresses.refresh([], [gossiped(1), gossiped(2), gossiped(3, { tags: { clusterId: '' } })], CLUSTER);
    expect(links.now()).toEqual({ [idOf(2)]: rpcOf(2) });
    addresses.refresh([], [gossiped(2)], 'd'.repeat(32));
    expect(links.now()).toEqual({});
  });

  test('a replaced disk is forgotten, also where the new one answers at its address', () => {
    addresses.refresh(servers, [gossiped(1), gossiped(2), gossiped(3)], CLUSTER);
    const wiped = gossiped(9, { tags: { name: nameOf(3), rpcAddr: rpcOf(3) } });
    addresses.set(idOf(9), rpcOf(3));
    addresses.refresh(servers, [gossiped(1), gossiped(2), wiped], CLUSTER);
    expect(links.now()).toEqual({ [idOf(2)]: rpcOf(2), [idOf(9)]: rpcOf(3) });
    addresses.refresh([...servers.slice(0, 2), server(9, rpcOf(3))], [gossiped(2), wiped], CLUSTER);
    expect(links.now()).toEqual({ [idOf(2)]: rpcOf(2), [idOf(9)]: rpcOf(3) });
  });

  test('a member that returns is added again', () => {
    addresses.refresh(servers, [gossiped(2, { tags: { rpcAddr: rpcOf(3) } })], CLUSTER);
    expect(links.now()).toEqual({ [idOf(2)]: rpcOf(3) });
    addresses.refresh(servers, [gossiped(2), gossiped(3)], CLUSTER);
    expect(links.now()).toEqual({ [idOf(2)]: rpcOf(2), [idOf(3)]: rpcOf(3) });
  });

  test('the transport is not notified if nothing changed', () => {
    for (let round = 0; round < 3; round += 1) addresses.refresh(servers, [gossiped(2), gossiped(3)], CLUSTER);
    expect(links.told).toEqual([idOf(2), idOf(3)]);
  });
});
