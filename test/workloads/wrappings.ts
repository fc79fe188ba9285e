/** The ways to make one request. None of them may change its decision. */
import { type ListHandler } from '../../src/api/grpc/grpc-api';
import { sendHandler, transfersHandler } from '../../src/api/grpc/list-handlers';
import { clientDefinition, serverDefinition } from '../../src/proto/load';
import { type Access } from '../../src/security/access';
import { hasId } from '../partitions/races/kinds';
import { type Answer, type Call, contextOf, resultsOf } from '../support/service-calls';
import { fitsRow, rowsOf, submitBatch } from './batch-stream';
import { callRoute, type HttpCall, httpCallOf, jsonOf } from './http-calls';
import { BYSTANDERS, OTHER_LEDGER, type Stage } from './stage';
import { itemOf, shapeOf } from './variants';

const WORK_MS = 8_000;
const [CLIENT, SERVER] = [clientDefinition('ledger.v1.Ledger'), serverDefinition('ledger.v1.Ledger')];

export interface Attempt {
  readonly stage: Stage;
  readonly access: Access;
  /** A text that only the attempts at this request have. */
  readonly key: string;
}

export interface Wrapping {
  readonly takes: (call: Call) => boolean;
  /** Resolves to the decision, or rejects with a refusal. */
  readonly send: (call: Call, attempt: Attempt) => Promise<string>;
  readonly isDryRun?: boolean;
}

/** Returns `ok`, or the name of the refusal. */
export function decisionOf(answer: Answer): string {
  if (answer.error) return answer.error.toLowerCase();
  const refusals = resultsOf(answer).filter(({ result }) => result !== 'ok');
  return (refusals.find(({ result }) => result !== 'linked_transfer_failed') ?? refusals[0])?.result ?? 'ok';
}

const plainly: Wrapping['send'] = async (call, { stage, access }) =>
  decisionOf(await stage.service(call, WORK_MS, access));

async function overHttp(call: HttpCall, { stage, access }: Attempt, key?: string): Promise<string> {
  const { status, body } = await callRoute(stage.api, call, contextOf(WORK_MS, access, key));
  if (status >= 400) return body.code;
  return body.dry_run ? body.result : body.results ? decisionOf({ results: body.results.slice(1, -1) }) : 'ok';
}

async function onStream(batch: object, { stage, access }: Attempt): Promise<string> {
  return decisionOf(await submitBatch(stage.api, batch, contextOf(WORK_MS, access)));
}

/** Builds an item of each list that has nothing to do with the request. */
const NEIGHBOURS: Record<string, (key: string) => object> = {
  CreateLedgers: () => ({ code: OTHER_LEDGER, default_no_min_balance: true }),
  OpenAccounts: (name) => ({ name, ledger: OTHER_LEDGER }),
  UpdateAccounts: (value) => ({ account: BYSTANDERS[1]!.debit_account, labels: [{ key: 'seen', value }] }),
  CreateTransfers: (id) => ({ ...BYSTANDERS[id.length % 4], id, amount: '1' }),
};

function amongNeighbours({ method, request }: Call, key: string): object[] {
  return [NEIGHBOURS[method]!(`before ${key}`), ...request[shapeOf(method).list!], NEIGHBOURS[method]!(`after ${key}`)];
}

/** Handles the call behind another one, as BatchCalls does. */
async function inGroup(call: Call, attempt: Attempt): Promise<string> {
  const [{ method }, { stage, access, key }] = [call, attempt];
  const group: ListHandler<any, any> = method === 'Send' ? sendHandler(stage.api) : transfersHandler(stage.api);
  const [from, to] = Object.values(BYSTANDERS[0]!).map((account) => [{ account }]);
  const neighbour = method === 'Send' ? { id: key, amount: '1', from, to } : { transfers: [NEIGHBOURS[method]!(key)] };
  const messages = [neighbour, call.request].map((request) => CLIENT[method]!.requestSerialize(request));
  const [first, own] = messages.map(
    (bytes) => group.decode!(bytes, access) ?? SERVER[method]!.requestDeserialize(bytes),
  );
  if (!group.canJoin!(own, own)) return plainly(call, attempt);
  const joins = group.canJoin!(first, own) && group.destinationOf?.(first) === group.destinationOf?.(own);
  const answer = await (await group.handle(joins ? [first, own] : [own], contextOf(WORK_MS, access))).at(-1);
  if (answer instanceof Error) throw answer;
  return decisionOf(answer);
}

function withHandles(item: object, { world }: Stage): object {
  const entries = Object.entries(item).map(([field, value]) => {
    const account = field.endsWith('account') ? world.ledger.reader.account(value) : undefined;
    return account ? [field.replace('account', 'handle'), account.handle] : [field, value];
  });
  return Object.fromEntries(entries);
}

const isTransfer = (call: Call): boolean => call.method === 'CreateTransfers' && !itemOf(call).group;
const isChange = ({ method }: Call): boolean => /^(Update|Label|SetChart|SetTimeZone)/.test(method);

export const PLAIN: Wrapping = { takes: () => true, send: plainly };

export const WRAPPINGS: Readonly<Record<string, Wrapping>> = {
  'with an idempotency key': {
    // In gRPC, a request with an id needs no key.
    takes: (call) => !hasId(call),
    send: (call, attempt) => plainly({ ...call, idempotencyKey: attempt.key }, attempt),
  },
  'as a dry run': {
    isDryRun: true,
    takes: (call) => hasId(call) || call.method === 'OpenAccounts',
    async send({ method, request }, attempt) {
      const { list } = shapeOf(method);
      if (!list) return plainly({ method, request: { ...request, dry_run: true } }, attempt);
      const answer = await attempt.stage.service({ method: 'DryRun', request }, WORK_MS, attempt.access);
      return decisionOf({ error: answer.error, results: answer[list] });
    },
  },
  'in a batch': {
    takes: ({ method }) => shapeOf(method).list !== undefined,
    async send(call, { stage, access, key }) {
      const request = { [shapeOf(call.method).list!]: amongNeighbours(call, key) };
      const { error, results } = await stage.service({ ...call, request }, WORK_MS, access);
      return decisionOf({ error, results: results?.slice(1, -1) });
    },
  },
  'in a group of calls': { takes: ({ method }) => method === 'CreateTransfers' || method === 'Send', send: inGroup },
  'on a stream of batches': {
    takes: ({ method }) => method === 'CreateTransfers',
    send: ({ request }, attempt) => onStream(request, attempt),
  },
  'as packed rows': {
    takes: ({ method, request }) => method === 'CreateTransfers' && request.transfers.every(fitsRow),
    send({ request }, attempt) {
      const rows = rowsOf(request.transfers, attempt.stage.world.ledger.reader);
      return onStream(rows ? { rows } : request, attempt);
    },
  },
  'with handles': {
    takes: (call) => Object.keys(itemOf(call)).some((field) => field.endsWith('account')),
    send({ method, request }, attempt) {
      const list = shapeOf(method).list!;
      return plainly(
        { method, request: { [list]: request[list].map((item) => withHandles(item, attempt.stage)) } },
        attempt,
      );
    },
  },
  'over HTTP': { takes: () => true, send: (call, attempt) => overHttp(httpCallOf(call), attempt) },
  'over HTTP with an idempotency key': {
    // The header's value is the id, unless it is empty or so long that it is hashed.
    takes: (call) => isChange(call) || (hasId(call) && /^.{1,64}$/.test(httpCallOf(call)[2].id)),
    send(call, attempt) {
      const [method, path, { id, ...body }] = httpCallOf(call);
      return overHttp([method, path, body], attempt, id ?? attempt.key);
    },
  },
  'over HTTP as a dry run': {
    isDryRun: true,
    takes: (call) => hasId(call) && !isTransfer(call),
    send(call, attempt) {
      const [method, path, body] = httpCallOf(call);
      return overHttp([method, path, { ...body, dry_run: true }], attempt);
    },
  },
  'over HTTP in a batch': {
    takes: isTransfer,
    send: (call, attempt) =>
      overHttp(['POST', 'transfer-batches', { transfers: amongNeighbours(call, attempt.key).map(jsonOf) }], attempt),
  },
};
