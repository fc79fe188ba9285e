/** Runs real NATS and Kafka servers if they are installed. They require TLS and the user below. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../src/bench/free-ports';
import { CertificateFolder } from '../../src/security/certificate-folder';

const START_MS = 180_000;
/** Folder with the jar files of `org.apache.kafka:kafka_2.13` and its dependencies. */
const KAFKA_JARS = process.env['LEDGER_TEST_KAFKA'];
export const BROKER_USER = { user: 'relay', password: 'p@ss:word' } as const;
const KAFKA_MEMORY = ['-Xmx400m', '-Xms128m', '-XX:TieredStopAtLevel=1'];

/** A server that tests can kill and restart with the same data. */
export class BrokerProcess {
  private child: ChildProcess | undefined;

  constructor(
    readonly address: string,
    /** File with the server's CA certificate. */
    readonly ca: string,
    private readonly log: string,
    private readonly command: readonly [string, ...string[]],
  ) {}

  /** Resolves when the server accepts connections. */
  async start(): Promise<void> {
    const output = openSync(this.log, 'a');
    const [program, ...args] = this.command;
    const child = spawn(program, args, { stdio: ['ignore', output, output] });
    closeSync(output);
    this.child = child;
    const until = performance.now() + START_MS;
    while (!(await listens(this.address))) {
      if (child.exitCode !== null || performance.now() > until) {
        throw new Error(`${program} does not listen:\n${readFileSync(this.log, 'utf8').slice(-4_000)}`);
      }
      await pause(50);
    }
  }

  async kill9(): Promise<void> {
    const { child } = this;
    this.child = undefined;
    if (!child || child.exitCode !== null || !child.kill('SIGKILL')) return;
    await once(child, 'exit');
  }
}

function listens(address: string): Promise<boolean> {
  const [host, port] = address.split(':');
  return new Promise((resolve) => {
    const socket = connect(Number(port), host);
    const end = (result: boolean): void => {
      socket.destroy();
      resolve(result);
    };
    socket.once('connect', () => end(true));
    socket.once('error', () => end(false));
  });
}

/** Returns the reason why NATS is unavailable on this machine, or undefined if it is available. */
export function whyNoNats(): string | undefined {
  return spawnSync('nats-server', ['--version']).error ? 'there is no program "nats-server" on PATH' : undefined;
}

export async function natsServer(folder: string): Promise<BrokerProcess> {
  const [port] = await freePorts(1);
  const { ca, cert, key } = await certificateOf(folder, 'nats');
  const { user, password } = BROKER_USER;
  const flags = ['--addr', '127.0.0.1', '--port', String(port), '--jetstream', '--store_dir', join(folder, 'nats')];
  flags.push('--user', user, '--pass', password, '--tls', '--tlscert', cert, '--tlskey', key);
  return new BrokerProcess(`127.0.0.1:${port}`, ca, join(folder, 'nats.log'), ['nats-server', ...flags]);
}

/** Creates a server without TLS, with these lines in its configuration file. */
export async function natsServerWith(folder: string, configuration: string): Promise<BrokerProcess> {
  const [port] = await freePorts(1);
  const base = join(folder, `nats-${port}`);
  writeFileSync(`${base}.conf`, `listen: "127.0.0.1:${port}"\njetstream { store_dir: "${base}" }\n${configuration}`);
  return new BrokerProcess(`127.0.0.1:${port}`, '', `${base}.log`, ['nats-server', '--config', `${base}.conf`]);
}

async function certificateOf(folder: string, name: string): Promise<{ ca: string; cert: string; key: string }> {
  const certificates = await CertificateFolder.open(join(folder, `${name}-certs`));
  const { flags } = await certificates.addNode(name, [], 30);
  return { ca: flags['server-tls-ca-file']!, cert: flags['server-tls-cert-file']!, key: flags['server-tls-key-file']! };
}

/** Returns the reason why Kafka is unavailable on this machine, or undefined if it is available. */
export function whyNoKafka(): string | undefined {
  if (KAFKA_JARS === undefined) return 'LEDGER_TEST_KAFKA names no folder with the jar files of Kafka';
  return spawnSync('java', ['-version']).error ? 'there is no program "java" on PATH' : undefined;
}

/** Creates a single broker that is also its own controller. */
export async function kafkaServer(folder: string): Promise<BrokerProcess> {
  const [port, controller] = await freePorts(2);
  const settings = join(folder, 'kafka.properties');
  mkdirSync(join(folder, 'kafka'));
  const { ca, cert, key } = await certificateOf(folder, 'kafka');
  const pair = join(folder, 'kafka.pem');
  writeFileSync(pair, readFileSync(key, 'utf8') + readFileSync(cert, 'utf8'));
  const { user, password } = BROKER_USER;
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule';
  writeFileSync(
    settings,
    `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:${controller}
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL
listeners=SASL_SSL://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controller}
advertised.listeners=SASL_SSL://127.0.0.1:${port}
security.inter.broker.protocol=SASL_SSL
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.inter.broker.protocol=PLAIN
listener.name.sasl_ssl.plain.sasl.jaas.config=${module} required username="${user}" password="${password}" user_${user}="${password}";
ssl.keystore.type=PEM
ssl.keystore.location=${pair}
ssl.truststore.type=PEM
ssl.truststore.location=${ca}
log.dirs=${join(folder, 'kafka')}
auto.create.topics.enable=false
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
group.initial.rebalance.delay.ms=0
`,
  );
  const java = [...KAFKA_MEMORY, '-cp', join(KAFKA_JARS ?? '', '*')];
  const format = ['format', '--config', settings, '--cluster-id', 'AAAAAAAAAAAAAAAAAAAAAQ'];
  const { status, stdout, stderr } = spawnSync('java', [...java, 'kafka.tools.StorageTool', ...format], {
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(`Kafka's storage could not be formatted:\n${stdout}${stderr}`);
  return new BrokerProcess(`127.0.0.1:${port}`, ca, join(folder, 'kafka.log'), [
    ...(['java', ...java, 'kafka.Kafka', settings] as const),
  ]);
}
