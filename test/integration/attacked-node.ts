import { Client, credentials, type MethodDefinition } from '@grpc/grpc-js';
import { call } from '../support/api-servers';
import { DevNode } from '../support/dev-node';

interface AttackedNode {
  readonly node: DevNode;
  /** Makes a gRPC call, without a limit on the size of the request. */
  ask<Request, Response>(method: MethodDefinition<Request, Response>, request: Request): Promise<Response>;
  /** Declares how many records the test is expected to append: refusals that use up their ids. */
  logged(records: number): void;
}

/**
 * Provides one node for all tests of a file. After each test, it checks that the node is alive, that its log has not
 * grown, and that a normal transfer works. At the end, it checks that no unexpected error was logged and that the node
 * stops cleanly.
 */
export function attackedNode(): AttackedNode {
  let node: DevNode | undefined;
  let grpc: Client;
  let expected = 0;
  const theNode = (): DevNode => {
    if (!node) throw new Error('The node was not started.');
    return node;
  };
  beforeAll(async () => {
    node = await DevNode.start();
    grpc = new Client(node.rpc, credentials.createInsecure(), { 'grpc.max_send_message_length': -1 });
    await node.pay();
    expected = 1;
  });
  afterEach(async () => {
    const [was, is] = [expected, await theNode().nextOffset()];
    // Reset the baseline, so that one failing test does not fail the later ones.
    expected = is + 1;
    await theNode().pay();
    expect(is).toBe(was);
  });
  afterAll(async () => {
    const unexpectedErrors = theNode().unexpectedErrors();
    grpc.close();
    expect(await theNode().stop()).toBe(0);
    expect(unexpectedErrors).toEqual([]);
  });
  return {
    get node() {
      return theNode();
    },
    ask: async (method, request) => (await call(grpc, method, request)).response,
    logged: (records) => (expected += records),
  };
}
