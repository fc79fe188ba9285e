import { parseBrokerAddress } from '../../../src/cli/ledger/relay/broker';
import { ledger } from './run-command';

test.each([
  ['kafka://a', { kind: 'kafka', servers: ['a:9092'] }],
  ['nats://a,b:5/', { kind: 'nats', servers: ['a:4222', 'b:5'] }],
  ['nats://[::1]:5', { kind: 'nats', servers: ['[::1]:5'] }],
  ['kafka://me:p%40ss%3A@a:1', { kind: 'kafka', servers: ['a:1'], user: 'me', password: 'p@ss:' }],
  ['nats://me:5%@a:1', { kind: 'nats', servers: ['a:1'], user: 'me', password: '5%' }],
  ['nats://me:%ff@a:1', { kind: 'nats', servers: ['a:1'], user: 'me', password: '%ff' }],
  ...['aB/9+x/==', 'Endpoint=sb://a.example/;SharedAccessKey=x/y=', 'p@s?s#: w', '1/'].flatMap((password) =>
    (['kafka', 'nats'] as const).map(
      (kind) => [`${kind}://$me@x:${password}@a:1\n`, { kind, servers: ['a:1'], user: '$me@x', password }] as const,
    ),
  ),
  ['nats://to/ken=@a:1', { kind: 'nats', servers: ['a:1'], user: 'to/ken=' }],
  ...['', 'a:1', 'http://a', 'kafka://', 'kafka://a b', 'kafka://a:1,', 'nats://a/b'].map(
    (text) => [text, undefined] as const,
  ),
])('the address %j', (text, address) => {
  expect(parseBrokerAddress(text)).toEqual(address);
});

test.each([
  [[], '--to: give kafka://'],
  [['--to', 'nats://a', '--topic', 't'], '--to: nats:// needs --subject'],
  [['--to', 'kafka://a', '--topic', 't', '--subject', 's'], '--to: kafka:// needs --topic'],
  [['--to', 'kafka://a', '--topic', 't', '--to-cert', 'c'], '--to-cert and --to-key'],
  [['--to', 'kafka://a', '--topic', 't', '--to-cert', 'c', '--to-key', 'k'], '--to-cert: needs --to-ca'],
  [['--to', 'nats://a', '--subject', 's', '--to-ca', '/none'], '--to-ca: /none can'],
])('conflicting options: %j', async (options, says) => {
  const { exitCode, stderr } = await ledger(['relay', '--group', 'g', ...options]);
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining(says)]);
});

test.each(['kafka://me:secret@a b', 'nats://me:secret/secret', 'nats://secret/secret@', 'me:secret@a'])(
  'the password in %s is not repeated in an error',
  async (address) => {
    const { stderr } = await ledger(['relay', '--group', 'g'], { environment: { LEDGER_RELAY_TO: address } });
    expect(stderr).toContain('user:password@');
    expect(stderr).not.toContain('secret');
  },
);
