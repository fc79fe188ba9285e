// The demonstration that ./scripts/quickstart runs. It uses the same client library as any application.
import { createSocket } from 'node:dgram';
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

const require = createRequire(import.meta.url);
const { NodeProcess } = require('../../dist/bench/node-process.js');
const { freePorts } = require('../../dist/bench/free-ports.js');
const { httpGet } = require('../../dist/bench/http-get.js');
const { LedgerClient, LedgerError } = require('../../dist/client/index.js');
const { CertificateFolder } = require('../../dist/security/certificate-folder.js');

const START_TIMEOUT_MS = 90_000;
const DATABASE_TIMEOUT_MS = 300_000;
const HOST = '127.0.0.1';
const HTTP_TIMEOUT_MS = 10_000;
const CERTIFICATE_DAYS = 90;
const POLICY_FILE = fileURLToPath(new URL('../../deploy/policy.csv', import.meta.url));

/** @typedef {import('../../dist/bench/node-process.js').NodeProcess} Node */
/** @typedef {import('../../dist/client/index.js').LedgerClient} Client */
/** @typedef {import('../../dist/client/index.js').CredentialOptions} Credentials */

/** @param {unknown} error */
function messageOf(error) {
  return error instanceof Error ? error.message : String(error);
}

function options() {
  try {
    const flag = /** @type {const} */ ({ type: 'boolean', default: false });
    return parseArgs({ options: { exit: flag, secure: flag } }).values;
  } catch (error) {
    console.error(`quickstart: ${messageOf(error)}; usage: ./scripts/quickstart [--secure] [--exit]`);
    process.exit(2);
  }
}

/** @param {number} port @returns {Promise<boolean>} */
function tcpIsFree(port) {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, HOST, () => server.close(() => resolve(true)));
  });
}

/** @param {number} port @returns {Promise<boolean>} */
function udpIsFree(port) {
  return new Promise((resolve) => {
    const socket = createSocket('udp4');
    socket.once('error', () => socket.close(() => resolve(false)));
    socket.bind(port, HOST, () => socket.close(() => resolve(true)));
  });
}

/**
 * Returns the ports that the documentation uses if they are free, and otherwise any free ports.
 * @param {number} node
 * @returns {Promise<number[]>}
 */
async function portsOf(node) {
  const [rpc, gossip, http] = [8300 + 10 * node, 8301 + 10 * node, 8000 + 10 * node];
  const free = (await tcpIsFree(rpc)) && (await udpIsFree(gossip)) && (await tcpIsFree(http));
  return free ? [rpc, gossip, http] : freePorts(3);
}

/**
 * Creates the certificates for the nodes, and for the subjects of the policy.
 * @param {string} folder
 */
async function secured(folder) {
  const certificates = await CertificateFolder.open(join(folder, 'certs'));
  /** @param {string} name @returns {Promise<Credentials>} */
  const client = async (name) => {
    const { ca, cert, key } = await certificates.addClient(name, CERTIFICATE_DAYS);
    return { caFile: ca, certFile: cert, keyFile: key };
  };
  /** @param {string} name */
  const flagsOf = async (name) => {
    const { flags } = await certificates.addNode(name, [], CERTIFICATE_DAYS);
    const files = Object.entries(flags).flatMap(([flag, file]) => [`--${flag}`, file]);
    return [...files, '--initial-policy-file', POLICY_FILE];
  };
  const [root, app, reader] = [await client('root'), await client('app'), await client('reader')];
  return { root, app, reader, prometheus: await client('prometheus'), flagsOf };
}

/** @typedef {Awaited<ReturnType<typeof secured>>} Security */

/** @param {string} folder @param {Security | undefined} security */
async function createNodes(folder, security) {
  /** @type {Node[]} */
  const nodes = [];
  /** @type {string | undefined} */
  let first;
  for (let at = 0; at < 3; at += 1) {
    const [rpc = '', gossip = '', http = ''] = (await portsOf(at)).map((port) => `${HOST}:${port}`);
    const joining = first ? ['--start-join-addrs', first] : ['--bootstrap'];
    const name = `node-${at + 1}`;
    const flags = ['--log-format', 'json', ...((await security?.flagsOf(name)) ?? [])];
    const starts = { first: joining, again: joining };
    nodes.push(new NodeProcess(name, { rpc, gossip, http }, folder, flags, starts, security?.root));
    first ??= gossip;
  }
  return nodes;
}

/** @param {Node[]} nodes @param {Client} client */
async function untilThreeVoters(nodes, client) {
  await nodes[0]?.until('three voters', START_TIMEOUT_MS, async () => {
    const members = await client.members();
    return members.filter((member) => member.suffrage === 'voter').length === nodes.length;
  });
}

/** @param {Client} client */
async function demonstrate(client) {
  console.log('\nOpening accounts in the ledger USD: funding (may go below zero), Alice, Bob');
  await client.openAccounts([
    { name: 'funding', ledger: 'USD', minBalance: null },
    { name: 'Alice', ledger: 'USD' },
    { name: 'Bob', ledger: 'USD' },
  ]);
  const transfers = [
    { debitAccount: 'funding', creditAccount: 'Alice', amount: '10.00' },
    { debitAccount: 'Alice', creditAccount: 'Bob', amount: '0.50' },
  ];
  for (const transfer of transfers) {
    const { result, offset } = await client.transfer(transfer);
    console.log(
      `  ${transfer.debitAccount} -> ${transfer.creditAccount}  ${transfer.amount.padStart(6)}  ${result}, offset ${offset}`,
    );
  }
}

/**
 * Shows that the reader cannot pay, and that Prometheus gets the metrics.
 * @param {Node[]} nodes @param {Security} security
 */
async function showPermissions(nodes, { reader, prometheus }) {
  const client = await LedgerClient.connect({ addresses: nodes.map((node) => node.addresses.rpc), ...reader });
  try {
    const { result } = await client.transfer({ debitAccount: 'Alice', creditAccount: 'Bob', amount: '5.00' });
    throw new Error(`the reader took money from Alice: ${result}`);
  } catch (error) {
    if (!(error instanceof LedgerError) || error.code !== 'PERMISSION_DENIED') throw error;
    console.log(
      `\nThe certificate "app" made these payments. The certificate "reader" cannot pay:\n  ${error.message}`,
    );
  } finally {
    await client.close();
  }
  for (const node of nodes) await getText(node, '/metrics', prometheus);
  console.log('The certificate "prometheus" reads the metrics of each node.');
}

/** @param {Node} node @param {string} path @param {Credentials | undefined} credentials */
async function getText(node, path, credentials) {
  const { status, text } = await httpGet(node.addresses.http, path, HTTP_TIMEOUT_MS, credentials);
  if (status !== 200) throw new Error(`${node.name} answered ${status}: ${text}`);
  return text;
}

/**
 * @param {Node} node @param {string} path @param {Credentials | undefined} credentials
 * @returns {Promise<any>}
 */
async function getJson(node, path, credentials) {
  return JSON.parse(await getText(node, path, credentials));
}

/** @param {Node[]} nodes @param {Credentials | undefined} credentials */
async function showBalances(nodes, credentials) {
  console.log('\nBalances as each node answers them (linearizable, followers included):');
  for (const node of nodes) {
    const answers = [];
    for (const name of ['funding', 'Alice', 'Bob']) {
      const balance = await getJson(node, `/api/v1/accounts/${name}/balance`, credentials);
      answers.push(`${name} ${balance.posted}`);
    }
    console.log(`  ${node.name}   ${answers.join('   ')}`);
  }
}

/**
 * Waits for the projections. The embedded databases take several seconds on their first start, and nothing else waits
 * for them.
 * @param {Node[]} nodes @param {Credentials | undefined} credentials
 */
async function untilProjected(nodes, credentials) {
  for (const node of nodes) {
    await node.until(`the projection of ${node.name}`, DATABASE_TIMEOUT_MS, async () => {
      const cluster = await getJson(node, '/api/v1/cluster', credentials);
      return cluster.projection.state === 'running' && Number(cluster.projection.lag_records) === 0;
    });
  }
  console.log('\nThe same history is in the embedded Postgres of each node.');
}

/** @param {Node[]} nodes @param {Credentials | undefined} credentials */
function showAddresses(nodes, credentials) {
  const scheme = credentials ? 'https' : 'http';
  console.log('\nAddresses:');
  for (const { name, addresses } of nodes) {
    console.log(`  ${name}   gRPC ${addresses.rpc}   HTTP ${scheme}://${addresses.http}/   gossip ${addresses.gossip}`);
  }
  const [first] = nodes;
  const last = nodes.at(-1);
  if (!first || !last) return;
  const { rpc, http } = first.addresses;
  console.log('\nTry, in another terminal:');
  const { caFile, certFile, keyFile } = credentials ?? {};
  if (credentials) {
    console.log(`  export LEDGER_CA_FILE=${caFile} LEDGER_CERT_FILE=${certFile} LEDGER_KEY_FILE=${keyFile}`);
  }
  console.log(`  npx ledger --addr ${rpc} transfer Alice Bob 1.25`);
  console.log(`  npx ledger --addr ${last.addresses.rpc} balance Bob`);
  const files = credentials ? '--cacert $LEDGER_CA_FILE --cert $LEDGER_CERT_FILE --key $LEDGER_KEY_FILE ' : '';
  console.log(`  curl ${files}${scheme}://${http}/api/v1/accounts/Alice/balance`);
}

const { exit, secure } = options();
const folder = mkdtempSync(join(tmpdir(), 'ledger-quickstart-'));
const security = secure ? await secured(folder) : undefined;
const nodes = await createNodes(folder, security);
/** @type {Promise<void> | undefined} */
let stopping;
const stop = () => {
  stopping ??= Promise.all(nodes.map((node) => node.stop())).then(() =>
    rmSync(folder, { recursive: true, force: true }),
  );
  return stopping;
};
const interrupted = new Promise((resolve) => {
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => resolve(signal));
});
void interrupted.then(async () => {
  console.log('\nStopping ...');
  await stop();
  process.exit(exit ? 130 : 0);
});

try {
  console.log(`Starting three nodes on loopback${secure ? ', with TLS and access control' : ''} ...`);
  for (const node of nodes) node.start();
  await Promise.all(nodes.map((node) => node.untilReady(START_TIMEOUT_MS)));
  const client = await LedgerClient.connect({ addresses: nodes.map((node) => node.addresses.rpc), ...security?.app });
  try {
    await untilThreeVoters(nodes, client);
    await demonstrate(client);
  } finally {
    await client.close();
  }
  if (security) await showPermissions(nodes, security);
  await showBalances(nodes, security?.reader);
  await untilProjected(nodes, security?.root);
  showAddresses(nodes, security?.root);
  if (security) {
    const clients = join(folder, 'certs', 'clients');
    console.log(`\nThese are the files of "root". The other certificates are in ${clients},`);
    console.log('and "npx ledger policy get" shows what each may do.');
  }
  if (!exit) {
    console.log('\nCtrl-C stops the cluster and removes its data.');
    await interrupted;
  }
  await stop();
} catch (error) {
  console.error(`quickstart: ${messageOf(error)}`);
  await stop();
  process.exitCode = 1;
}
