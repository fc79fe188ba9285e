/** Makes each step after the commit fail, for a write method of either API. No such call may end as not done. */
import { Client, credentials, type ServiceError, status } from '@grpc/grpc-js';
import { codeOf, isReason } from '../../src/errors/catalogue';
import { type Ending, endingOfReason, endingOfResult } from '../../src/errors/endings';
import { NodeError, tooLateError } from '../../src/errors/node-error';
import { type GroupPort, type SubmitRequest } from '../../src/group/node-port';
import { decodeCommand } from '../../src/ledger/codecs/command-codec';
import { iterateChunks } from '../../src/log/chunk';
import { RoutedWriter } from '../../src/partitions/routed-writer';
import { PartitionedLedger } from '../../src/partitions/ledger-partitions';
import { clientDefinition } from '../../src/proto/load';
import { decodeRpcStatus, type RpcStatus, statusOf } from '../../src/proto/rpc-status';
import { type Backend } from '../../src/service/backend';
import { MetricsHistory } from '../../src/service/cluster/metrics-history';
import { notFound } from '../../src/service/errors';
import { createLedger, openAccount } from '../ledger/ledger-under-test';
import { InMemoryPartitions } from '../partitions/in-memory-partitions';
import { NumberedPort } from '../partitions/numbered-port';
import { GrpcTestServer, HttpTestServer } from '../support/api-servers';
import { NotDoneWrites } from '../support/not-done-writes';
import { type SingleNodePort } from '../support/single-node-port';
import { PAYEE, PAYER, type Sample, samplesFor, WEBHOOK_URL, type WriteMethod } from './write-samples';

const { BatchCalls } = clientDefinition('ledger.v1.Ledger');

/** Each of these says "not done". Only the service layer raises an ApiError, so the ports of partitions do not. */
const FAULTS = [
  { error: tooLateError(), reachesPorts: true },
  { error: new NodeError('ENTRIES_LOST', 'A partition has lost entries.'), reachesPorts: true },
  { error: notFound('ACCOUNT_NOT_FOUND', 'There is no such account.'), reachesPorts: false },
];

/** The write is committed, and only its answer is lost. */
const LOST_ANSWER = { error: new NodeError('OUTCOME_UNKNOWN', 'The connection was lost.'), reachesPorts: true };

// The HTTP server asks for the node's status every five seconds. That is no step of a call, and must not get its fault.
jest.spyOn(MetricsHistory.prototype, 'start').mockReturnValue();

/** A node whose steps fail on demand. A step is a call of a method of the backend or of a group. */
class FaultyNode {
  readonly backend: Backend;
  readonly partitions: InMemoryPartitions;
  /** What the latest call has committed. */
  commits: Buffer[] = [];
  failedStep: string | undefined;
  private plan: { fault: (typeof FAULTS)[number]; failed: Set<string> } | undefined;

  constructor(count: number) {
    this.partitions = new InMemoryPartitions(count, undefined, (number) => new NumberedPort(number));
    const [source, first] = [this.partitions['source'], this.partitions.groups[0]!];
    first.webhookTargets = { names: [], networks: [{ address: '127.0.0.1', prefix: 32 }], isPublicAllowed: false };
    const { history, readRows, beginDryRun } = first.backend.ledger;
    const port = (number: number): GroupPort => this.watched(source.port(number), true);
    const ledger = new PartitionedLedger({ source: { ...source, port }, history, readRows, beginDryRun });
    this.backend = { ledger: this.watched(ledger), streams: this.watched(first), cluster: this.watched(first) };
  }

  /** Makes the first step of the next call fail that is not in `failed` yet, and adds it there. */
  expectCall(fault?: (typeof FAULTS)[number], failed = new Set<string>()): void {
    this.commits = [];
    this.failedStep = undefined;
    this.plan = fault && { fault, failed };
  }

  /** A real node copies a chart or a close to the other partitions in the background if its call has failed to. */
  finishCopies(): Promise<void> {
    return new RoutedWriter(this.partitions.ledger['routing'], { subject: '', timeoutMs: 60_000 }).copyLedgers();
  }

  private watched<T extends object>(part: T, isPort = false): T {
    const get = (_: T, name: string): unknown => {
      const value: unknown = part[name];
      if (name === 'outbox') return this.watched(value as object);
      if (typeof value !== 'function') return value;
      return (...args: unknown[]) => {
        const losesAnswer = this.plan?.fault === LOST_ANSWER;
        if (!losesAnswer) this.step(name, isPort);
        const result = value.apply(part, args);
        if (name === 'group') return this.watched(result, true);
        const isWrite =
          name === 'changeConsumer' || (isPort && name === 'submit' && !isClaim(args[0] as SubmitRequest));
        if (!isWrite) return result;
        return result.then((committed: unknown) => {
          this.commits.push((args[0] as Partial<SubmitRequest>).chunk ?? Buffer.alloc(0));
          if (losesAnswer) this.step(name, isPort);
          return committed;
        });
      };
    };
    return new Proxy(part, { get });
  }

  private step(name: string, isPort: boolean): void {
    const { plan } = this;
    // The name of the leader is only a hint in a response, and reading it cannot fail.
    if (!plan || this.commits.length === 0 || name === 'leaderName' || (isPort && !plan.fault.reachesPorts)) return;
    const step = `${isPort ? 'group' : 'backend'}.${name} after ${this.commits.length} commits`;
    if (this.failedStep !== undefined || plan.failed.has(step)) return;
    plan.failed.add((this.failedStep = step));
    // If the error escapes, its stack must show the step that has failed.
    Error.captureStackTrace(plan.fault.error);
    throw plan.fault.error;
  }
}

/** The claim of an id is a commit too, but it moves nothing. */
function isClaim({ type, chunk }: SubmitRequest): boolean {
  const [first] = iterateChunks(chunk);
  return type === 1 && first!.width === 0 && decodeCommand(first!.record(0))?.kind === 'claim_id';
}

let node: FaultyNode;
let grpc: GrpcTestServer;
let http: HttpTestServer;
let client: Client;
/** All numbers have the same length, so that no name contains another. */
let runs = 10_000;

async function start(partitionCount: number): Promise<void> {
  node = new FaultyNode(partitionCount);
  await node.partitions.submit(createLedger('USD', { min: undefined }));
  await node.partitions.submit(openAccount(PAYER), openAccount(PAYEE));
  grpc = await new GrpcTestServer(node).listen();
  http = await new HttpTestServer(node as unknown as SingleNodePort).listen();
  client = new Client(grpc.address, credentials.createInsecure());
  node.expectCall();
  // Other keys can only be created and revoked while this one exists.
  await exchange(clientDefinition('cluster.v1.Cluster').CreateAccessKey, { name: 'root' });
}

afterEach(async () => {
  node.expectCall();
  client.close();
  await Promise.all([grpc.close(), http.close()]);
  await node.partitions.finish();
  expect([...grpc.unexpectedErrors.errors, ...http.unexpectedErrors.errors]).toEqual([]);
});

interface Answer {
  readonly ending: Ending;
  readonly text: string;
}

function endingsIn(response: string): Ending[] {
  return [...response.matchAll(/"result":"(\w+)"/g)].map(([, result]) => endingOfResult(result!));
}

/** A response ends as the worst of its results, or as the error that it carries. */
function answerOf(response: any): Answer {
  const text = JSON.stringify(response);
  if (response?.error) return { ending: endingOfReason(response.error.reason, status[response.error.code]), text };
  const endings = endingsIn(text);
  return { ending: (['not done', 'unknown'] as const).find((one) => endings.includes(one)) ?? 'done', text };
}

function failureOf({ code, errorInfo, message }: RpcStatus): Answer {
  const ending = endingOfReason(errorInfo!.reason, status[code], errorInfo!.metadata);
  return { ending, text: `${errorInfo!.reason}: ${message}` };
}

async function sendHttp(call: string, { target, body }: Sample): Promise<Answer> {
  const [method, pattern] = call.split(' ') as [string, string];
  const path = pattern.replace('{code}', 'USD').replaceAll(/\{\w+\}/g, target);
  const response = await fetch(`${http.url}${path}`, {
    method,
    ...(method !== 'DELETE' && { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  if (response.ok) return answerOf(JSON.parse(text || '{}'));
  const reason = JSON.parse(text).code.toUpperCase();
  return { ending: endingOfReason(reason, isReason(reason) ? codeOf(reason) : undefined, {}), text };
}

/** Resolves to the first response. On the wire, a unary call is a stream with one request. */
function exchange(method: WriteMethod['grpc'] & object, request: object): Promise<any> {
  return new Promise((resolve, reject) => {
    const stream = client.makeBidiStreamRequest(method.path, method.requestSerialize, method.responseDeserialize);
    stream.on('data', resolve).on('error', reject).end(request);
  });
}

function send({ name, grpc: method }: WriteMethod, sample: Sample): Promise<Answer> {
  if (!method) return sendHttp(name, sample);
  return exchange(method, sample.body).then(answerOf, (error: ServiceError) => failureOf(statusOf(error)!));
}

/** Sends a request with another one, so that they are combined if the method allows that. */
async function sendCombined({ grpc: method }: WriteMethod, samples: readonly Sample[]): Promise<Answer[]> {
  const calls = samples.map(({ body }, id) => ({ id, method: method!.path, request: method!.requestSerialize(body) }));
  const stream = client.makeBidiStreamRequest(
    BatchCalls.path,
    BatchCalls.requestSerialize,
    BatchCalls.responseDeserialize,
  );
  const responses = await stream.end({ calls }).toArray();
  return responses
    .flatMap(({ results }) => results)
    .sort((a, b) => a.id - b.id)
    .map((result) =>
      result.status.length > 0
        ? failureOf(decodeRpcStatus(result.status)!)
        : answerOf(method!.responseDeserialize(result.response)),
    );
}

async function createConsumer(name: string, stream: string): Promise<void> {
  const member = await node.backend.streams.joinConsumer(name, stream, 60_000);
  await member.assigned(undefined, AbortSignal.timeout(60_000));
  await member.leave();
}

/** Returns a sample with new names, after creating the objects that it refers to. */
async function prepare(method: WriteMethod, index: number): Promise<Sample> {
  const sample = samplesFor(method, ++runs)[index]!;
  const post = (path: string, body: Sample['body']) => sendHttp(`POST /api/v1/${path}`, { target: '', body });
  const [name, kind, isGroup] = /(old|held|paid)(-group)?-\d+/.exec(JSON.stringify(sample)) ?? [];
  const payment = { from: PAYER, to: PAYEE, amount: '5', ...(kind === 'held' && { kind: 'pending' }) };
  node.expectCall();
  await node.finishCopies();
  if (kind === 'old') {
    await post('accounts', { name, ledger: 'USD' });
    if (/stream/i.test(method.name)) await post('streams', { name });
    if (/webhook/i.test(method.name)) await post('webhooks', { name, url: WEBHOOK_URL });
    if (/consumer/i.test(method.name)) await createConsumer(name!, /streams/.test(method.name) ? name! : '');
    if (/AccessKey/.test(method.name)) await exchange(clientDefinition('cluster.v1.Cluster').CreateAccessKey, { name });
  } else if (isGroup) await post('transactions', { id: name, transfers: [payment] });
  else if (kind) await post('transfers', { id: name, ...payment });
  return sample;
}

/** Returns the index of the first sample with which the method commits and succeeds. */
async function findSample(method: WriteMethod): Promise<number> {
  const refusals: string[] = [];
  for (const index of samplesFor(method, 0).keys()) {
    const sample = await prepare(method, index);
    node.expectCall();
    const { ending, text } = await send(method, sample);
    if (ending === 'done' && node.commits.length > 0) return index;
    refusals.push(`${JSON.stringify(sample)}: ${text}`);
  }
  throw new Error(`No sample makes ${method.name} commit. Add one to write-samples.ts.\n${refusals.join('\n')}`);
}

/** Makes the call once for each fault and each step after its commit. Returns the calls that ended as not done. */
async function wrongEndings(method: WriteMethod, index: number, isCombined: boolean): Promise<string[]> {
  const wrong: string[] = [];
  // Several partitions add steps within the ledger, which treats all faults alike.
  for (const fault of [...(node.partitions.groups.length > 1 ? FAULTS.slice(1, 2) : FAULTS), LOST_ANSWER]) {
    const failed = new Set<string>();
    do {
      const samples = [await prepare(method, index)];
      if (isCombined) samples.push(await prepare(method, index));
      node.expectCall(fault, failed);
      const answers = isCombined ? await sendCombined(method, samples) : [await send(method, samples[0]!)];
      for (const [i, { ending, text }] of answers.entries()) {
        // Of two calls, one may have failed before its own commit.
        const isCommitted = node.commits.some((chunk) => !isCombined || chunk.includes(`new-${runs - 1 + i}`));
        if (isCommitted && ending === 'not done') wrong.push(`${fault.error.reason} in ${node.failedStep}: ${text}`);
      }
    } while (node.failedStep !== undefined);
  }
  return wrong;
}

export async function expectNoFalseRefusal(method: WriteMethod, partitionCount: number): Promise<void> {
  await start(partitionCount);
  const index = await findSample(method);
  expect(await wrongEndings(method, index, false)).toEqual([]);
  if (method.grpc && !method.grpc.requestStream) expect(await wrongEndings(method, index, true)).toEqual([]);
}

/** Its transfers are committed by three partitions and by the coordinator. */
function mixedBatch(isHttp: boolean): { id: string }[] {
  const conditions = [{ account: PAYER, posted_lte: '1000000' }];
  return ['ae', 'dh', 'cf', 'gb'].map(([from, to], i) => ({
    id: `item-${++runs}`,
    amount: '1',
    ...(isHttp ? { from, to } : { debit_account: from, credit_account: to }),
    ...(i === 3 && { [isHttp ? 'if' : 'conditions']: conditions }),
  }));
}

/** The node has no time to repeat a step that has failed, so it must answer for each item. */
export async function expectTrueItemEndings(method: WriteMethod): Promise<void> {
  await start(4);
  const pause = jest.spyOn(RoutedWriter.prototype, 'pauseBetweenRounds').mockResolvedValue(false);
  await node.partitions.submit(...[...'cdefgh'].map((name) => openAccount(name)));
  const [writes, seen] = [new NotDoneWrites(), new Set<Ending>()];
  for (const fault of [...FAULTS, LOST_ANSWER]) {
    const failed = new Set<string>();
    do {
      const transfers = mixedBatch(!method.grpc);
      node.expectCall(fault, failed);
      const { ending, text } = await send(method, { target: '', body: { transfers } });
      const endings = endingsIn(text);
      expect([0, transfers.length]).toContain(endings.length);
      for (const [i, { id }] of transfers.entries()) {
        seen.add(endings[i] ?? ending);
        if ((endings[i] ?? ending) === 'not done') writes.begin([id])(`${fault.error.reason} in ${node.failedStep}`);
      }
    } while (node.failedStep !== undefined);
  }
  pause.mockRestore();
  expect(writes.problemsIn(node.partitions.ledger.reader)).toEqual([]);
  expect(seen).toEqual(new Set(['done', 'not done', 'unknown']));
}
