/** The `proof`, `keys` and `verify-proof` commands. */
import { readFileSync } from 'node:fs';
import { type Command } from 'commander';
import { decodeDocument } from '../../../service/text/json-text';
import {
  balanceProofJson,
  checkpointSize,
  isBalanceProof,
  parseBalanceProof,
  verifyBalanceProof,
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
import { wholeNumberParser } from '../arguments';
import { addConsistencyOptions, type ConsistencyOptions, consistencyOf } from '../consistency';
import { timeText } from '../output';
import { type Session } from '../session';
import { CommandRefusedError, UsageError } from '../terminal';
import { TIME_ZONE_OPTION, timeForClient } from '../zoned-times';

/** Each ledger partition has its own log, kept by the Raft group with the same number. */
const PARTITION_OPTION = [
  '--partition <number>',
  'ledger partition to use',
  wholeNumberParser('--partition', 0, 63),
  0,
] as const;

interface TransferFlags extends ConsistencyOptions {
  readonly wholeBatch?: boolean;
}

interface HeadFlags {
  readonly node?: string;
  readonly partition: number;
}

export function addProofCommands(program: Command, session: () => Session): void {
  const proof = program.command('proof').description('create cryptographic proofs about the log');
  addConsistencyOptions(
    proof
      .command('transfer')
      .description('print a proof, signed by a node, that a transfer and its result are in the log')
      .argument('<id>', 'id of the transfer')
      .option('--whole-batch', "for an auditor: include the whole batch, which discloses other customers' records"),
  ).action((id: string, options: TransferFlags) => prove(session(), id, options));
  proof
    .command('balance')
    .description("print a proof of an account's closing balance, which reveals no other balance")
    .argument('<name>', 'name of the account')
    .option('--close <time>', 'time before which the period was closed (default: the newest close)')
    .option(...TIME_ZONE_OPTION)
    .action((name: string, { close, timeZone }: { close?: string; timeZone?: string }) =>
      proveBalance(session(), name, close === undefined ? undefined : timeForClient('--close', close, timeZone)),
    );
  proof
    .command('head')
    .description('print the signed head (size and root hash) of the log on one node')
    .option('--node <name>', 'node to query (default: the first address in --addr)')
    .option(...PARTITION_OPTION)
    .action((options: HeadFlags) => printHead(session(), options));
  addConsistencyOptions(
    proof
      .command('consistency')
      .description('print a proof that the log has only been appended to since an older head')
      .argument('<older>', 'file with the output of `ledger proof head`')
      .argument('[newer]', 'file with a newer head (default: a node signs its current head)'),
  ).action((older: string, newer: string | undefined, options: ConsistencyOptions) =>
    proveConsistency(session(), older, newer, options),
  );
  proof
    .command('checkpoint')
    .description('print the head as a checkpoint, a signed note that public witnesses can sign')
    .option('--node <name>', 'node to query (default: the first address in --addr)')
    .option(...PARTITION_OPTION)
    .action((options: HeadFlags) => printCheckpoint(session(), options));
  proof
    .command('witness-request')
    .description('print the request that asks a witness to sign a checkpoint')
    .argument('<checkpoint>', 'file with the output of `ledger proof checkpoint`')
    .option(
      '--old <size>',
      'size of the last checkpoint that the witness signed',
      wholeNumberParser('--old', 0, Number.MAX_SAFE_INTEGER),
      0,
    )
    .option(...PARTITION_OPTION)
    .action((file: string, options: { old: number; partition: number }) =>
      printWitnessRequest(session(), file, options),
    );
  program
    .command('keys')
    .description('print the public keys of the nodes, which are needed to verify proofs')
    .option(...PARTITION_OPTION)
    .action(({ partition }: { partition: number }) => keys(session(), partition));
  program
    .command('verify-proof')
    .description('verify a proof offline against published keys')
    .argument('<file>', 'file with the output of `ledger proof transfer`, `balance` or `consistency`')
    .requiredOption(
      '--keys <file>',
      'file with the output of `ledger keys`; repeat it for a proof that spans a restore',
      (file: string, earlier: string[] = []) => [...earlier, file],
    )
    .action((file: string, options: { keys: string[] }) => verify(session(), file, options.keys));
}

async function prove(session: Session, id: string, flags: TransferFlags): Promise<void> {
  const options = { consistency: consistencyOf(flags), wholeBatch: flags.wholeBatch ?? false };
  session.output.document(proofJson(await session.withClient((client) => client.proof(id, options))));
}

async function proveBalance(session: Session, name: string, before: number | string | undefined): Promise<void> {
  const options = before === undefined ? {} : { before };
  session.output.document(
    balanceProofJson(await session.withClient((client) => client.accounting.balanceProof(name, options))),
  );
}

async function printHead(session: Session, { node, partition }: HeadFlags): Promise<void> {
  session.output.document(headJson(await session.withClient((client) => client.head(node, { partition }))));
}

async function proveConsistency(
  session: Session,
  olderFile: string,
  newerFile: string | undefined,
  options: ConsistencyOptions,
): Promise<void> {
  const older = refuseOnProofError(() => parseHead(readText(olderFile)));
  const newer = newerFile === undefined ? undefined : refuseOnProofError(() => parseHead(readText(newerFile)));
  const consistency = consistencyOf(options);
  const proof = await session.withClient((client) => client.consistencyProof(older, newer, { consistency }));
  session.output.document(consistencyJson(proof));
}

async function printCheckpoint(session: Session, { node, partition }: HeadFlags): Promise<void> {
  session.output.bytes(Buffer.from(await session.withClient((client) => client.checkpoint(node, { partition }))));
}

async function printWitnessRequest(
  session: Session,
  file: string,
  { old, partition }: { readonly old: number; readonly partition: number },
): Promise<void> {
  const checkpointText = readText(file);
  const size = refuseOnProofError(() => checkpointSize(checkpointText));
  // No proof is needed in these cases: every log is consistent with the empty log and with itself.
  const needsNoProof = old === 0 || old === size;
  const path = needsNoProof
    ? []
    : await session.withClient((client) => client.consistencyPath(old, size, { partition }));
  session.output.bytes(Buffer.from(witnessRequest(old, path, checkpointText)));
}

/**
 * Prints the public keys of the nodes. Each node reports only its own key, so the keys of unreachable nodes are
 * missing.
 */
async function keys(session: Session, partition: number): Promise<void> {
  const servers = await session.withClient((client) => client.status());
  const statuses = servers.flatMap(({ status }) => (status && status.publicKey !== '' ? [status] : []));
  const unreachableServers = servers.filter(({ status }) => status === undefined);
  if (statuses.length === 0) throw new CommandRefusedError('no_node_key', 'No node returned a public key.');
  session.output.document({
    cluster: statuses[0]!.clusterId,
    keys: statuses.map(({ clusterId, nodeId, nodeName, publicKey }) => ({
      node: nodeId,
      name: nodeName,
      publicKey,
      verifierKey: verifierKey(originOf({ clusterId, group: partition }), Buffer.from(publicKey, 'base64')),
    })),
  });
  for (const { address } of unreachableServers)
    session.output.note(`${address} did not respond, so its key is missing`);
}

function verify(session: Session, file: string, keyFiles: readonly string[]): void {
  const proof = readText(file);
  const keys = refuseOnProofError(() => keyFiles.map((keyFile) => parseKeys(readText(keyFile))));
  if (refuseOnProofError(() => isConsistencyProof(proof))) verifyHeads(session, proof, keys);
  else if (isBalanceProof(proof)) verifyBalance(session, proof, keys);
  else verifyTransfer(session, proof, keys);
}

function verifyBalance(session: Session, text: string, keys: readonly PublishedKeys[]): void {
  const { nodeId, ...proven } = refuseOnProofError(() => verifyBalanceProof(parseBalanceProof(text), keys));
  session.output.record({ valid: true, ...proven, node: nodeId }, [
    ['proven', proven.account],
    ['closing balance', `${proven.balance} ${proven.ledger}`],
    ['before', timeText(proven.before)],
    ['signed by node', nodeId],
  ]);
}

function verifyHeads(session: Session, text: string, keys: readonly PublishedKeys[]): void {
  const { older, newer } = refuseOnProofError(() => {
    const proof = parseConsistency(text);
    verifyConsistency(proof, keys);
    return proof;
  });
  const headSummary = ({ size, nodeId, time }: SignedHead) => ({ size, node: nodeId, signedAt: time });
  session.output.record({ valid: true, older: headSummary(older), newer: headSummary(newer) }, [
    ['proven', `${newer.size} entries continue the first ${older.size}`],
    ['older head', `signed by node ${older.nodeId} at ${timeText(older.time)}`],
    ['newer head', `signed by node ${newer.nodeId} at ${timeText(newer.time)}`],
  ]);
}

function verifyTransfer(session: Session, proof: string, keys: readonly PublishedKeys[]): void {
  const proven = refuseOnProofError(() => verifyProof(parseProof(proof), keys));
  const { command: _command, kind, nodeId, signedAt, ...fields } = proven;
  const { id, offset, result, amount, timestamp, debitHandle, creditHandle, entry, size } = fields;
  session.output.record({ valid: true, ...fields, node: nodeId, signedAt, kind }, [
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
  ]);
}

/** Returns the result of `check`. Converts a ProofError into the command's `proof_invalid` refusal. */
function refuseOnProofError<T>(check: () => T): T {
  try {
    return check();
  } catch (error) {
    if (error instanceof ProofError) throw new CommandRefusedError('proof_invalid', error.message);
    throw error;
  }
}

function readText(file: string): string {
  try {
    return decodeDocument(readFileSync(file));
  } catch (error) {
    throw new UsageError(`${file}: ${reasonOf(error)}`);
  }
}
