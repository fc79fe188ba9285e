// Starts three nodes with certificates and an access policy, and uses them from Go and from the `ledger` command.
import { execFileSync, spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import clusterProcess from '../../../dist/bench/cluster-process.js';
import { LedgerClient } from '../../../dist/client/index.js';
import certificateFolder from '../../../dist/security/certificate-folder.js';
import { until } from '../../lib/demonstration.mjs';
import { main, onInterrupt } from '../../lib/program.mjs';

const HERE = join(dirname(fileURLToPath(import.meta.url)), '..');
const LEDGER = join(HERE, '..', '..', 'dist', 'cli', 'ledger.js');

await main('run', async () => {
  execFileSync(join(HERE, 'client', 'build'), { stdio: ['ignore', 'ignore', 'inherit'] });
  const flags = ['--acl-policy-file', join(HERE, 'policy.csv')];
  const cluster = await clusterProcess.ClusterProcess.start({ nodes: 3, tls: true, flags, database: 'embedded' });
  onInterrupt(() => cluster.close());
  try {
    const certificates = await certificateFolder.CertificateFolder.open(join(cluster.folder, 'certs'));
    await certificates.addClient('nobody', 1);
    for (const name of ['root', 'nobody']) fromGo(cluster, name);
    await fromCommand(cluster);
  } finally {
    await cluster.close();
  }
});

/** Runs the Go client against the second node, which forwards writes to the leader. */
function fromGo({ folder, addresses }, name) {
  console.log(`$ ./client -addr localhost:8300 -certs certs/clients/${name} "first value" "second value"`);
  const certs = join(folder, 'certs', 'clients', name);
  const args = ['-addr', addresses[1], '-certs', certs, 'first value', 'second value'];
  const { stdout, stderr } = spawnSync(join(HERE, 'client', 'bin', 'client'), args, { encoding: 'utf8' });
  process.stdout.write(stdout + stderr);
}

async function fromCommand({ addresses, credentials }) {
  const environment = {
    LEDGER_ADDR: addresses.join(','),
    LEDGER_CA_FILE: credentials.caFile,
    LEDGER_CERT_FILE: credentials.certFile,
    LEDGER_KEY_FILE: credentials.keyFile,
  };
  const show = (...args) => {
    console.log(`$ ledger ${args.map((arg) => (arg.includes(' ') ? `"${arg}"` : arg)).join(' ')}`);
    const options = { encoding: 'utf8', env: { ...process.env, ...environment } };
    const { stdout, stderr } = spawnSync(process.execPath, [LEDGER, ...args], options);
    process.stdout.write(stdout + stderr);
  };
  show('account', 'open', 'bank', '--min-balance', 'none');
  show('account', 'open', 'Alice');
  show('transfer', 'bank', 'Alice', '0.50', '--id', 'order-1');
  await untilRow(addresses, credentials);
  show('sql', 'SELECT log_offset, debit_account, credit_account, amount FROM transfer_history');
}

/**
 * Waits until the transfer appears in the projection. The databases start after the nodes, which
 * can take minutes on a busy machine. Polling with a new process each time would use the CPU that they need.
 */
async function untilRow(addresses, credentials) {
  const client = await LedgerClient.connect({ addresses, ...credentials });
  const hasRow = async () => {
    try {
      return (await client.sql('SELECT 1 FROM transfer_history')).rows.length > 0;
    } catch (error) {
      if (error.code === 'UNAVAILABLE' || error.code === 'DEADLINE_EXCEEDED') return false;
      throw error;
    }
  };
  try {
    await until('the row in Postgres', hasRow, { timeoutMs: 480_000, everyMs: 500 });
  } finally {
    await client.close();
  }
}
