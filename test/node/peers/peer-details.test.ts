import type { GossipMember } from '../../../src/discovery/member';
import { encodeJson } from '../../../src/group/peers/peer-calls';
import { ownPageUrl, PeerDetails } from '../../../src/node/peers/peer-details';
import { CLUSTER, gossiped, idOf, rpcOf } from '../membership/members';

describe('PeerDetails', () => {
  let members: GossipMember[];
  let answers: Record<string, object>;
  let asked: string[];
  let pages: PeerDetails;
  const warn = jest.fn();
  const step = async (): Promise<void> => {
    pages.step();
    await new Promise(setImmediate);
  };

  beforeEach(() => {
    warn.mockClear();
    asked = [];
    answers = {};
    members = [gossiped(1), gossiped(2), gossiped(3)];
    pages = new PeerDetails({
      self: idOf(1),
      ownUrl: 'http://127.0.0.1:8001',
      clusterId: CLUSTER,
      members: () => members,
      callAddress: async (address) => {
        asked.push(address);
        const answer = answers[address];
        if (!answer) throw new Error('It is gone.');
        return encodeJson(answer);
      },
      events: { debug: () => undefined, warn },
    });
  });

  test('each node is asked until it answers, and again when it has started again', async () => {
    answers[rpcOf(2)] = { nodeId: idOf(2), pageUrl: 'http://127.0.0.1:8002' };
    await step();
    await step();
    expect(asked).toEqual([rpcOf(2), rpcOf(3), rpcOf(3)]);
    expect([1, 2, 3].map((number) => pages.pageUrlOf(idOf(number)))).toEqual([
      'http://127.0.0.1:8001',
      'http://127.0.0.1:8002',
      undefined,
    ]);
    members = [gossiped(2, { state: 'failed' })];
    await step();
    expect(pages.pageUrlOf(idOf(2))).toBe('http://127.0.0.1:8002');
    members = [gossiped(2, { incarnation: 2 })];
    answers[rpcOf(2)] = { nodeId: idOf(2), pageUrl: 'http://127.0.0.1:9000' };
    await step();
    expect(pages.pageUrlOf(idOf(2))).toBe('http://127.0.0.1:9000');
  });

  test('a node of a release before 0.8.0 is reported once, with what to do', async () => {
    answers[rpcOf(2)] = { nodeId: idOf(2), rulesVersion: 8 };
    answers[rpcOf(3)] = { nodeId: idOf(3), rulesVersion: 9, maxRulesVersion: 8 };
    await step();
    await step();
    expect(warn.mock.calls).toEqual([[{ node: gossiped(2).tags.name }, expect.stringContaining('stop all nodes')]]);
  });

  test.each([undefined, 7, 'ftp://a:1', 'http://a:1/path', "http://a:1; script-src 'none'", 'http://'])(
    'the address %j is ignored',
    async (pageUrl) => {
      answers[rpcOf(2)] = { nodeId: idOf(2), pageUrl };
      await step();
      expect(pages.pageUrlOf(idOf(2))).toBeUndefined();
    },
  );
});

describe('the console URL that a node advertises', () => {
  const at = (host: string) => ({ host, port: 8000 });
  const told = (http: string, rpc: string, advertised?: string): string | undefined =>
    ownPageUrl(
      {
        httpAddr: at(http),
        rpcAddr: at(rpc),
        advertiseRpcAddr: undefined,
        advertiseHttpAddr: advertised === undefined ? undefined : { host: advertised, port: 80 },
        serverTls: undefined,
      },
      8_123,
    );

  test.each([
    ['127.0.0.1', '127.0.0.1', 'http://127.0.0.1:8123'],
    ['0.0.0.0', '10.0.0.1', 'http://10.0.0.1:8123'],
    ['::', 'fd00::1', 'http://[fd00::1]:8123'],
    // A browser on another machine would resolve the loopback address to its own machine.
    ['127.0.0.1', '10.0.0.1', undefined],
  ])('listening on %s, with RPC on %s, is %s', (http, rpc, url) => {
    expect(told(http, rpc)).toBe(url);
  });

  test('can be set', () => {
    expect(told('127.0.0.1', '10.0.0.1', 'one.example')).toBe('http://one.example');
  });
});
