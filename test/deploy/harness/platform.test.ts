import { describeUnless } from '../../support/optional-tests';
import { eventually } from '../../support/until';
import type { Sandbox } from './container';
import { ledgerImage } from './image';
import { CHECKOUT, missingForHarness, Platform } from './platform';

// The tests of rollouts would pass for the wrong reason if the harness hid a stale name or a lost address.
describeUnless(missingForHarness(), 'the platform of the deployment tests', () => {
  test.each([4, 6] as const)('keeps a stale IPv%d address on one machine, where nothing answers', async (family) => {
    const platform = await Platform.create({ family, cacheSeconds: 3_600, seed: 1 });
    const image = ledgerImage(CHECKOUT);
    const addHost = (machine: string): Promise<Sandbox> =>
      platform.addSandbox({ hostname: 'host', machine, resolver: ['search example'], user: image.user });
    const addressSeenOn = async (machine: string): Promise<string | undefined> => {
      const lookup = platform.start({ sandbox: await addHost(machine), image, command: ['getent', 'hosts', 'server'] });
      return (await lookup.output()).split(' ')[0];
    };
    const startServer = async (): Promise<Sandbox> => {
      const sandbox = await addHost('third');
      platform.start({ sandbox, image, command: ['node', '-e', 'net.createServer((s) => s.end()).listen(8000)'] });
      platform.names.set('server.example', [sandbox.address]);
      await eventually('the server', () => platform.network.connect(sandbox.address, 8000));
      return sandbox;
    };
    try {
      const old = await startServer();
      expect(await addressSeenOn('first')).toBe(old.address);
      await old.remove();
      const { address } = await startServer();

      expect(address).not.toBe(old.address);
      expect([await addressSeenOn('first'), await addressSeenOn('second')]).toEqual([old.address, address]);
      const oldLink = platform.start({
        sandbox: await addHost('first'),
        image,
        command: ['node', '-e', connectTo(old)],
      });
      await expect(oldLink.output()).rejects.toThrow('EHOSTUNREACH');
    } finally {
      await platform.close();
    }
  });
});

function connectTo({ address }: Sandbox): string {
  return `net.connect(8000, '${address}')`;
}
