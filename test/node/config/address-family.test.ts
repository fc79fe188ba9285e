import { formatAddress } from '../../../src/discovery/address';
import { withReachableWildcards } from '../../../src/node/config/address-family';
import { nodeConfig } from '../../../src/node/config/node-config';
import { mergeSources } from '../../../src/node/config/sources';

const POD = {
  insecure: true,
  'bind-addr': '0.0.0.0:8301',
  'rpc-addr': '0.0.0.0:8300',
  'http-addr': '0.0.0.0:8000',
  'advertise-addr': 'pod-0:8301',
  'advertise-rpc-addr': 'pod-0:8300',
};
const OVER_IPV4 = ['0.0.0.0:8301', '0.0.0.0:8300', '0.0.0.0:8000'];
const OVER_IPV6 = ['[::]:8301', '[::]:8300', '[::]:8000'];

async function listeners(ipv4Addresses: string[], families: number[] | undefined, flags = {}) {
  const { bindAddr, rpcAddr, httpAddr } = await withReachableWildcards(
    nodeConfig(mergeSources({ ...POD, ...flags }, {}, undefined), false),
    {
      ipv4Addresses: () => ipv4Addresses,
      familiesOf: async (host) => families ?? Promise.reject(new Error(`${host} must not be looked up.`)),
    },
  );
  return [bindAddr, rpcAddr, httpAddr].map((address) => address && formatAddress(address));
}

test.each([
  ['has only IPv6', [], [6], OVER_IPV6],
  ['has IPv4 only for outgoing connections', ['169.254.172.2'], [6], OVER_IPV6],
  ['has IPv4, and so needs no lookup', ['10.0.0.1'], undefined, OVER_IPV4],
  ['still waits for its IPv4 address', [], [6, 4], OVER_IPV4],
  ['cannot resolve its own name', [], [], OVER_IPV4],
])('the wildcard addresses of a machine that %s', async (_, addresses, families, expected) => {
  expect(await listeners(addresses, families)).toEqual(expected);
});

test('an address on loopback stays there, and HTTP stays off', async () => {
  const flags = { 'rpc-addr': '127.0.0.1:8300', 'http-addr': 'off' };
  expect(await listeners([], [6], flags)).toEqual(['[::]:8301', '127.0.0.1:8300', undefined]);
});
