import { LedgerClient } from '../../src/client';
import { Connection } from '../../src/client/transport/connection';
import { ClientCredentials } from '../../src/client/transport/credentials';
import { systemEnvironment } from '../../src/client/environment';
import { type GetServersResponse } from '../../src/proto/generated/log-v1';

/** Hides the other members from the client. */
class PinnedConnection extends Connection {
  override unary: Connection['unary'] = async (method, ...rest) => {
    const response = await super.unary(method, ...rest);
    if (!method.path.endsWith('/GetServers')) return response;
    const list = response as GetServersResponse;
    // A node behind a proxy advertises another address.
    const { id = this.address } = list.servers.find(({ rpc_addr: address }) => address === this.address) ?? {};
    return { ...response, servers: [{ id, rpc_addr: this.address, is_leader: true }] };
  };
}

/** Connects a client that sends every call to one node. */
export function pinnedClient(
  address: string,
  identity: { readonly accessToken?: string } = {},
): Promise<LedgerClient<'return'>> {
  const options = { addresses: [address], timeoutMs: 60_000 };
  const credentials = new ClientCredentials(identity);
  return LedgerClient.connectIn(
    {
      ...systemEnvironment,
      connect: (to, events) => new PinnedConnection(to, events, credentials),
    },
    { ...options, refusals: 'return' },
  );
}
