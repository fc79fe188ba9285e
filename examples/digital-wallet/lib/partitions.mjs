// 7. The complete design: A and C are in different partitions, each a Raft group with its own log. The printed steps
// are read from those logs.
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import clusterProcess from '../../../dist/bench/cluster-process.js';
import { LedgerClient, partitionOfKey } from '../../../dist/client/index.js';
import { onInterrupt } from '../../lib/program.mjs';

const PARTITIONS = 3;
const PROGRAM = fileURLToPath(new URL('../../../dist/cli/ledger-node.js', import.meta.url));
const MEANINGS = {
  start_crossing: 'holds 1.00 of A',
  reserve_crossing: 'gives the 1.00 to C unless C refuses it. From here on, nothing stops the transfer',
  decide_crossing: 'takes the 1.00 from A',
};

export async function partitions({ say }) {
  const cluster = await clusterProcess.ClusterProcess.start({ nodes: 3, flags: ['--partitions', `${PARTITIONS}`] });
  onInterrupt(() => cluster.close());
  try {
    const client = await LedgerClient.connect({ addresses: cluster.addresses });
    const accounts = ['bank', 'A', 'C'].map((name) => ({ name, ledger: 'USD' }));
    await client.openAccounts(accounts.map((one) => (one.name === 'bank' ? { ...one, minBalance: null } : one)));
    await client.transfer({ debitAccount: 'bank', creditAccount: 'A', amount: '10.00' });
    for (const name of ['A', 'C']) say(`${name} is in partition ${partitionOfKey(name, PARTITIONS)}`);
    const command = { id: 'order-1', debitAccount: 'A', creditAccount: 'C', amount: '1.00' };
    const { result } = await client.transfer(command);
    const balances = await Promise.all(['A', 'C'].map((name) => client.balance(name)));
    await client.close();
    await cluster.stop(0);
    const steps = stepsOf(
      command.id,
      [0, 1].flatMap((partition) => recordsOf(cluster.node(0).dataDir, partition)),
    );
    say('1. the command: A pays C 1.00');
    for (const [at, { partition, offset, record }] of steps.entries())
      say(`${at + 2}. partition ${partition}, record ${offset}: ${MEANINGS[record.command]}`);
    say(`${steps.length + 2}. the answer: ${result}; A ${balances[0].posted}, C ${balances[1].posted}`);
  } finally {
    await cluster.close();
  }
}

/** Returns the records of cross-partition transfers in one partition's log. */
function recordsOf(dataDir, partition) {
  const args = ['dump', '--data-dir', dataDir, '--group', `${partition}`, '--json'];
  const lines = execFileSync(process.execPath, [PROGRAM, ...args], { encoding: 'utf8' }).split('\n');
  const records = lines.filter((line) => line.includes('_crossing')).map((line) => JSON.parse(line));
  return records.filter(({ record }) => record.command in MEANINGS).map((record) => ({ partition, ...record }));
}

/** Returns the steps of one transfer, which is identified by the partition and offset of its first record. */
function stepsOf(id, records) {
  const first = records.find(({ record }) => record.command === 'start_crossing' && record.fields.text_id === id);
  const isOwn = ({ partition, record: { fields } }) =>
    fields.start === `${first.offset}` && (fields.from ?? partition) === first.partition;
  const stepOf = ({ record }) => Object.keys(MEANINGS).indexOf(record.command);
  return [first, ...records.filter((record) => record !== first && isOwn(record))].sort(
    (a, b) => stepOf(a) - stepOf(b),
  );
}
