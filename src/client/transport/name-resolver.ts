/**
 * Lets gRPC look up host names through `NameLookup`. Its own resolver starts a lookup for every new channel, so the
 * attempts to reach one dead name would delay the connections to all other servers.
 */
import { isIP } from 'node:net';
import { experimental, Metadata, status } from '@grpc/grpc-js';
import { messageOf } from '../../platform/error-text';
import { systemNamesOfAllFamilies } from '../../platform/name-lookup';

const SCHEME = 'ledger-dns';
const HOST_AND_PORT = /^([\w.-]+):(\d+)$/;

/** Returns the gRPC target of an address. Anything but a host name with a port is left to gRPC. */
export function grpcTarget(address: string): string {
  const host = HOST_AND_PORT.exec(address)?.[1];
  // With this variable, gRPC asks the name servers itself, and needs no thread for that.
  const usesOwnResolver = process.env['GRPC_NODE_USE_ALTERNATIVE_RESOLVER'] === 'true';
  return host === undefined || isIP(host) !== 0 || usesOwnResolver ? address : `${SCHEME}:${address}`;
}

class NameResolver implements experimental.Resolver {
  private pendingLookup: object | undefined;

  constructor(
    private readonly target: experimental.GrpcUri,
    private readonly listener: experimental.ResolverListener,
  ) {}

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path;
  }

  updateResolution(): void {
    if (this.pendingLookup) return;
    const lookup = (this.pendingLookup = {});
    void this.resolve().then((endpoints) => {
      if (this.pendingLookup !== lookup) return;
      this.pendingLookup = undefined;
      this.listener(endpoints, {}, null, '');
    });
  }

  /** gRPC also calls this when a channel becomes idle, and may ask again later. */
  destroy(): void {
    this.pendingLookup = undefined;
  }

  private async resolve(): Promise<experimental.StatusOr<experimental.Endpoint[]>> {
    const { path } = this.target;
    const [, name = '', port] = HOST_AND_PORT.exec(path) ?? [];
    try {
      const addresses = await systemNamesOfAllFamilies.addressesOf(name);
      return experimental.statusOrFromValue(
        addresses.map(({ address }) => ({ addresses: [{ host: address, port: Number(port) }] })),
      );
    } catch (error) {
      // These are gRPC's own words, from which the client knows that nothing was sent.
      const details = `Name resolution failed for target dns:${path}: ${messageOf(error)}`;
      return experimental.statusOrFromError({ code: status.UNAVAILABLE, details, metadata: new Metadata() });
    }
  }
}

experimental.registerResolver(SCHEME, NameResolver);
