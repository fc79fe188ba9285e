/** The `relay` command: forwards the records of a stream to Kafka or NATS. */
import { readFileSync } from 'node:fs';
import { type Command } from 'commander';
import { type ConsumerStart } from '../../../client';
import { definedFields } from '../../../platform/values';
import { startOfRejoin } from '../../../client/streams/consumer-stream';
import { assertPackagesInstalled } from '../../../platform/optional-packages';
import { withTrustAnchors } from '../../../platform/trust-anchors';
import { addZoneOfStart, startOption } from '../consumer-start';
import { type FormatFlags, addFormatOptions } from '../delivery-format';
import { parseProcessingTimeout } from '../processing-timeout-flag';
import { type Broker, type BrokerSettings, parseBrokerAddress } from '../relay/broker';
import { relay } from '../relay/relay';
import { oneOf, type Session } from '../session';
import { UsageError } from '../terminal';

const SASL_MECHANISMS: readonly BrokerSettings['sasl'][] = ['plain', 'scram-sha-256', 'scram-sha-512'];
const DESTINATION_ENV_VARIABLE = 'LEDGER_RELAY_TO';
const DEFAULT_BATCH_TIMEOUT_MS = 60_000;

interface RelayFlags extends FormatFlags {
  readonly to?: string;
  readonly topic?: string;
  readonly subject?: string;
  readonly group: string;
  readonly stream?: string;
  readonly start?: ConsumerStart;
  readonly processingTimeout?: number;
  readonly toCa?: string;
  readonly toCert?: string;
  readonly toKey?: string;
  readonly toSasl: BrokerSettings['sasl'];
  readonly toCredentials?: string;
}

const BROKER_PACKAGES = {
  kafka: ['@platformatic/kafka'],
  nats: ['@nats-io/jetstream', '@nats-io/transport-node'],
} as const;

export function addRelayCommand(program: Command, session: () => Session): void {
  addFormatOptions(addZoneOfStart(program.command('relay')))
    .description('forward records to Kafka or NATS continuously, until Ctrl-C')
    .option(
      '--to <url>',
      `kafka://host:port,... or nats://host:port,... (use ${DESTINATION_ENV_VARIABLE} instead if the URL has a password)`,
    )
    .option('--topic <name>', 'Kafka topic')
    .option('--subject <name>', 'NATS subject, which must be bound to a JetStream stream')
    .requiredOption(
      '--group <name>',
      'named consumer that stores the position of the relay; use a different one for each destination',
    )
    .option('--stream <name>', 'stream to forward (default: the ledger log)')
    .option(
      '--processing-timeout <duration>',
      'other relays of the group take over if the broker accepts nothing for this long (default: 1m)',
      parseProcessingTimeout,
    )
    .addOption(startOption())
    .option('--to-ca <file|system>', 'CA certificate of the brokers; enables TLS')
    .option('--to-cert <file>', 'client certificate to present to the brokers')
    .option('--to-key <file>', 'private key for --to-cert')
    .option(
      '--to-sasl <mechanism>',
      `SASL mechanism for Kafka: ${SASL_MECHANISMS.join(', ')}`,
      oneOf('--to-sasl', SASL_MECHANISMS),
      SASL_MECHANISMS[0],
    )
    .option('--to-credentials <file>', 'NATS credentials file')
    .action((flags: RelayFlags) => run(session(), flags));
}

async function run(session: Session, flags: RelayFlags): Promise<void> {
  const { output, terminal } = session;
  const { signal } = terminal;
  const { group, stream, processingTimeout: processingTimeoutMs = DEFAULT_BATCH_TIMEOUT_MS } = flags;
  let start = flags.start ?? 'earliest';
  const onAssigned = (): void => void (start = startOfRejoin(stream ?? '', start));
  if (flags.format === 'events' && stream !== undefined)
    throw new UsageError('--format events: only the ledger has events; leave out --stream');
  const connectToBroker = brokerConnectorFor(flags, flags.to ?? terminal.environment[DESTINATION_ENV_VARIABLE]);
  const { progress } = session;
  const warn = (message: string): void => {
    progress.clear();
    output.printError(message);
  };
  let sentCount = 0;
  await session.connected(async (client) => {
    // Before connecting to the broker, check that the stream exists and that the caller may read it.
    await client.stream(stream).range(0);
    const broker = await connectToBroker(warn);
    try {
      await relay({
        join: (onStalled) => {
          const options = { signal, start, processingTimeoutMs, onStalled };
          return flags.format === 'events'
            ? client.events.joinInBatches(group, { ...options, ...definedFields({ types: flags.eventType }) })
            : client.stream(stream).joinInBatches(group, { ...options, onAssigned });
        },
        processingTimeoutMs,
        broker,
        stream: stream ?? '',
        signal,
        onSent: (records) => {
          sentCount += records;
          progress.showText(`${sentCount} records sent`);
        },
        onRetry: warn,
      });
    } finally {
      progress.clear();
      await broker.close();
    }
  });
  output.record({ sent: sentCount }, [['sent', sentCount]]);
}

/** Returns a function that connects to the broker. Throws a UsageError if the options are inconsistent. */
function brokerConnectorFor(
  flags: RelayFlags,
  to: string | undefined,
): (onSlow: (message: string) => void) => Promise<Broker> {
  const { topic, subject, toCa, toCert, toKey, toCredentials } = flags;
  const address = to === undefined ? undefined : parseBrokerAddress(to);
  // The URL may contain a password, so the message does not quote it.
  if (!address)
    throw new UsageError(
      '--to: give kafka://host:port or nats://host:port, with commas between several servers, and any user:password@ before the first',
    );
  const [name, other] = address.kind === 'kafka' ? (['--topic', subject] as const) : (['--subject', topic] as const);
  const target = address.kind === 'kafka' ? topic : subject;
  if (target === undefined || other !== undefined)
    throw new UsageError(`--to: ${address.kind}:// needs ${name}, and only that`);
  if ((toCert === undefined) !== (toKey === undefined))
    throw new UsageError('--to-cert and --to-key must be given together');
  if (toCert !== undefined && toCa === undefined) throw new UsageError('--to-cert: needs --to-ca, which turns TLS on');
  if (address.kind === 'kafka' && toCredentials !== undefined)
    throw new UsageError('--to-credentials: only for nats://');
  const settings: BrokerSettings = {
    ...address,
    sasl: flags.toSasl,
    ...(toCa !== undefined && { ca: toCa === 'system' ? toCa : readCaCertificates(toCa) }),
    ...(toCert !== undefined && { cert: readOptionFile('--to-cert', toCert) }),
    ...(toKey !== undefined && { key: readOptionFile('--to-key', toKey) }),
    ...(toCredentials !== undefined && { credentials: readOptionFile('--to-credentials', toCredentials) }),
  };
  assertPackagesInstalled(`a relay to ${address.kind}://`, BROKER_PACKAGES[address.kind]);
  // The broker clients are loaded on demand, so that they don't slow down the startup of other commands.
  if (address.kind === 'kafka') return async () => (await import('../relay/kafka.js')).openKafka(settings, target);
  return async (onSlow) =>
    (await import('../relay/nats.js')).openNats(settings, { subject: target, group: flags.group, onSlow });
}

function readCaCertificates(file: string): string {
  return withTrustAnchors(Buffer.from(readOptionFile('--to-ca', file))).toString();
}

function readOptionFile(option: string, file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    throw new UsageError(`${option}: ${file} can't be read: ${String(error)}`);
  }
}
