/** proof, keys and verify-proof. */
import { readFileSync } from 'node:fs';
import { type Command } from 'commander';
import { decodeJson } from '../../../api/json-text';
import {
  checkpointSize,
  consistencyJson,
  headJson,
  isConsistencyProof,
  originOf,
  parseConsistency,
  parseHead,
  parseKeys,
  parseProof,
  ProofError,
  proofJson,
  type PublishedKeys,
  type SignedHead,
  verifierKey,
  verifyConsistency,
  verifyProof,
  witnessRequest,
} from '../../../client';
import { reasonOf } from '../../../platform/error-text';
import { wholeNumber } from '../arguments';
import { addConsistencyOptions, type ConsistencyOptions, consistencyOf } from '../consistency';
import { timeText } from '../output';
import { type Session } from '../session';
import { Refused, UsageError } from '../terminal';

/** Each partition of the ledger has a log of its own, which is the Raft group with the same number. */
const PARTITION = [
  '--partition <number>',
  'of this partition of the ledger',
  wholeNumber('--partition', 0, 63),
  0,
] as const;

interface HeadFlags {
  readonly node?: string;
  readonly partition: number;
}

export function addProofCommands(program: Command, session: () => Session): void {
  const proof = program.command('proof').description('prove what is in the log');
  addConsistencyOptions(
    proof
      .command('transfer')
      .description('print the proof that a transfer is in the log and what was decided of it, signed by a node')
      .argument('<id>', 'its id'),
  ).action((id: string, options: ConsistencyOptions) => prove(session(), id, options));
  proof
    .command('head')
    .description('print what one node says of its whole log, signed by it; that of the first of --addr')
    .option('--node <name>', 'ask this node')
    .option(...PARTITION)
    .action((options: HeadFlags) => head(session(), options));
  addConsistencyOptions(
    proof
      .command('consistency')
      .description('print the proof that the log continues what an older head says of it')
      .argument('<older>', 'file with what `ledger proof head` printed')
      .argument('[newer]', 'file with a newer head; without it a node signs one'),
  ).action((older: string, newer: string | undefined, options: ConsistencyOptions) =>
    connect(session(), older, newer, options),
  );
  proof
    .command('checkpoint')
    .description('print the head as a checkpoint, a signed note that public witnesses can sign')
    .option('--node <name>', 'ask this node')
    .option(...PARTITION)
    .action((options: HeadFlags) => checkpoint(session(), options));
  proof
    .command('witness-request')
    .description('print what a witness has to be sent to sign a checkpoint')
    .argument('<checkpoint>', 'file with what `ledger proof checkpoint` printed')
    .option(
      '--old <size>',
      'size of the last checkpoint that the witness signed',
      wholeNumber('--old', 0, Number.MAX_SAFE_INTEGER),
      0,
    )
    .option(...PARTITION)
    .action((file: string, options: { old: number; partition: number }) => askWitness(session(), file, options));
  program
    .command('keys')
    .description('print the public keys of the nodes, which proofs are checked with')
    .option(...PARTITION)
    .action(({ partition }: { partition: number }) => keys(session(), partition));
  program
    .command('verify-proof')
    .description('check a proof with published keys; asks no node')
    .argument('<file>', 'what `ledger proof transfer` or `ledger proof consistency` printed')
    .requiredOption('--keys <file>', 'what `ledger keys` printed')
    .action((file: string, options: { keys: string }) => verify(session(), file, options.keys));
}

async function prove(session: Session, id: string, options: ConsistencyOptions): Promise<void> {
  const consistency = consistencyOf(options);
  session.output.document(proofJson(await session.withClient((client) => client.proof(id, { consistency }))));
}

async function head(session: Session, { node, partition }: HeadFlags): Promise<void> {
  session.output.document(headJson(await session.withClient((client) => client.head(node, { partition }))));
}

async function connect(
  session: Session,
  olderFile: string,
  newerFile: string | undefined,
  options: ConsistencyOptions,
): Promise<void> {
  const older = checked(() => parseHead(text(olderFile)));
  const newer = newerFile === undefined ? undefined : checked(() => parseHead(text(newerFile)));
  const consistency = consistencyOf(options);
  const proof = await session.withClient((client) => client.consistencyProof(older, newer, { consistency }));
  session.output.document(consistencyJson(proof));
}

async function checkpoint(session: Session, { node, partition }: HeadFlags): Promise<void> {
  session.output.bytes(Buffer.from(await session.withClient((client) => client.checkpoint(node, { partition }))));
}

async function askWitness(
  session: Session,
  file: string,
  { old, partition }: { readonly old: number; readonly partition: number },
): Promise<void> {
  const note = text(file);
  const size = checked(() => checkpointSize(note));
  // Any log continues an empty one, and itself.
  const isTrivial = old === 0 || old === size;
  const path = isTrivial ? [] : await session.withClient((client) => client.consistencyPath(old, size, { partition }));
  session.output.bytes(Buffer.from(witnessRequest(old, path, note)));
}

/** Each node says its own key: of one that does not answer there is none. */
async function keys(session: Session, partition: number): Promise<void> {
  const servers = await session.withClient((client) => client.status());
  const answered = servers.flatMap(({ status }) => (status && status.publicKey !== '' ? [status] : []));
  const silent = servers.filter(({ status }) => status === undefined);
  if (answered.length === 0) throw new Refused('no_node_key', 'No node has said its key.');
  session.output.document({
    cluster: answered[0]!.clusterId,
    keys: answered.map(({ clusterId, nodeId, nodeName, publicKey }) => ({
      node: nodeId,
      name: nodeName,
      publicKey,
      verifierKey: verifierKey(originOf({ clusterId, group: partition }), Buffer.from(publicKey, 'base64')),
    })),
  });
  for (const { address } of silent) session.output.note(`${address} does not answer: its key is missing`);
}

function verify(session: Session, file: string, keysFile: string): void {
  const proof = text(file);
  const keys = checked(() => parseKeys(text(keysFile)));
  if (checked(() => isConsistencyProof(proof))) verifyHeads(session, proof, keys);
  else verifyTransfer(session, proof, keys);
}

function verifyHeads(session: Session, text: string, keys: PublishedKeys): void {
  const { older, newer } = checked(() => {
    const proof = parseConsistency(text);
    verifyConsistency(proof, keys);
    return proof;
  });
  const said = ({ size, nodeId, time }: SignedHead) => ({ size, node: nodeId, signedAt: time });
  session.output.record({ valid: true, older: said(older), newer: said(newer) }, [
    ['proven', `${newer.size} entries continue the first ${older.size}`],
    ['older head', `signed by node ${older.nodeId} at ${timeText(older.time)}`],
    ['newer head', `signed by node ${newer.nodeId} at ${timeText(newer.time)}`],
  ]);
}

function verifyTransfer(session: Session, proof: string, keys: PublishedKeys): void {
  const proven = checked(() => verifyProof(parseProof(proof), keys));
  const { kind, id, offset, result, amount, timestamp, debitHandle, creditHandle, entry, size, nodeId, signedAt } =
    proven;
  session.output.record(
    {
      valid: true,
      id,
      offset,
      result,
      amount,
      timestamp,
      debitHandle,
      creditHandle,
      entry,
      size,
      node: nodeId,
      signedAt,
      kind,
    },
    [
      ['proven', id],
      ['result', result],
      ['moved', amount],
      ['from account', debitHandle],
      ['to account', creditHandle],
      ['offset', offset],
      ['at', timeText(timestamp)],
      ['entry', `${entry} of ${size}`],
      ['signed by node', nodeId],
      ['signed at', timeText(signedAt)],
      ['kind', kind],
    ],
  );
}

/** What `check` returns; a ProofError is the answer of the command. */
function checked<T>(check: () => T): T {
  try {
    return check();
  } catch (error) {
    if (error instanceof ProofError) throw new Refused('proof_invalid', error.message);
    throw error;
  }
}

function text(file: string): string {
  try {
    return decodeJson(readFileSync(file));
  } catch (error) {
    throw new UsageError(`${file}: ${reasonOf(error)}`);
  }
}
