/**
 * The permission that a call requires. Every method of the .proto files and every HTTP route is listed below. A call
 * that is missing from the list is refused, and a test fails.
 */
import { type Action } from './objects';

export type CallPermission =
  /** The call reveals no ledger data, so callers without credentials may make it too. */
  | { readonly needs: 'nothing' }
  /** Any authenticated caller may make the call. */
  | { readonly needs: 'credentials' }
  /** The caller needs all of these actions on `*`. */
  | { readonly needs: 'everything'; readonly actions: readonly Action[] }
  /**
   * The caller needs one of these actions on the objects that the request names. The handler checks them through
   * Access.
   */
  | { readonly needs: 'objects'; readonly actions: readonly Action[]; readonly objects: string };

const nothing: CallPermission = { needs: 'nothing' };
const credentials: CallPermission = { needs: 'credentials' };
const everything = (...actions: Action[]): CallPermission => ({ needs: 'everything', actions });
const on = (objects: string, ...actions: Action[]): CallPermission => ({ needs: 'objects', actions, objects });

const NEW_LEDGERS = on('each ledger', 'open');
const ACCOUNTS_TO_OPEN = on('each account', 'open');
const BOTH_ACCOUNTS = on('the debited and the credited account of each transfer', 'transfer');
const READ_ACCOUNTS = on('each account', 'read');
const READ_EITHER_ACCOUNT = on('one of the two accounts', 'read');
const READ_LIST = on('lists only what the caller may read', 'read');
const CHANGE_STREAM = on('the stream', 'admin');
const LIST_STREAMS = on('lists only the streams that the caller has a permission for', 'consume', 'produce', 'admin');
const DRY_RUN = on('the same as for the real write, and `read` on each account', 'transfer', 'open');

export const CALL_PERMISSIONS: Readonly<Record<string, CallPermission>> = {
  'log.v1.Log/Produce': on('the stream', 'produce'),
  'log.v1.Log/ProduceStream': on('the stream of each record', 'produce'),
  'log.v1.Log/Consume': on('the stream', 'consume'),
  'log.v1.Log/ConsumeStream': on('the stream', 'consume'),
  'log.v1.Log/GetServers': credentials,
  'log.v1.Log/CreateStream': CHANGE_STREAM,
  'log.v1.Log/ListStreams': LIST_STREAMS,
  'log.v1.Log/DescribeStream': LIST_STREAMS,
  'log.v1.Log/DeleteStream': CHANGE_STREAM,
  'log.v1.Log/ResetConsumer': CHANGE_STREAM,
  'log.v1.Log/DeleteConsumer': CHANGE_STREAM,
  'log.v1.Log/JoinConsumer': on('the stream', 'consume'),

  // Webhooks need `admin`, because a webhook sends any records it is configured for without further checks.
  'log.v1.Log/CreateWebhook': everything('admin'),
  'log.v1.Log/ListWebhooks': everything('admin'),
  'log.v1.Log/DeleteWebhook': everything('admin'),
  'log.v1.Log/PauseWebhook': everything('admin'),
  'log.v1.Log/ResumeWebhook': everything('admin'),
  'log.v1.Log/RotateWebhookSecret': everything('admin'),

  'ledger.v1.Ledger/CreateLedgers': NEW_LEDGERS,
  'ledger.v1.Ledger/OpenAccounts': ACCOUNTS_TO_OPEN,
  'ledger.v1.Ledger/UpdateAccounts': ACCOUNTS_TO_OPEN,
  'ledger.v1.Ledger/CreateTransfers': BOTH_ACCOUNTS,
  'ledger.v1.Ledger/SubmitBatches': BOTH_ACCOUNTS,
  'ledger.v1.Ledger/DryRun': DRY_RUN,
  // These requests are decoded on another thread, which cannot check permissions per account.
  'ledger.v1.Ledger/DryRunStream': everything('transfer', 'open', 'read'),
  'ledger.v1.Ledger/GetAccount': READ_ACCOUNTS,
  'ledger.v1.Ledger/GetBalance': READ_ACCOUNTS,
  'ledger.v1.Ledger/GetBalances': READ_ACCOUNTS,
  'ledger.v1.Ledger/WatchBalances': READ_ACCOUNTS,
  'ledger.v1.Ledger/GetTransfer': READ_EITHER_ACCOUNT,
  'ledger.v1.Ledger/GetProof': READ_EITHER_ACCOUNT,
  'ledger.v1.Ledger/ListTransfers': READ_LIST,
  'ledger.v1.Ledger/ListAccounts': READ_LIST,
  'ledger.v1.Ledger/ListSagas': everything('read'),
  'ledger.v1.Ledger/GetHead': credentials,
  'ledger.v1.Ledger/GetCheckpoint': credentials,
  'ledger.v1.Ledger/GetConsistencyProof': credentials,

  'cluster.v1.Cluster/Status': credentials,
  'cluster.v1.Cluster/Members': credentials,
  'cluster.v1.Cluster/TransferLeadership': everything('admin'),
  'cluster.v1.Cluster/AddMember': everything('admin'),
  'cluster.v1.Cluster/RemoveMember': everything('admin'),
  'cluster.v1.Cluster/TakeSnapshot': everything('admin'),
  'cluster.v1.Cluster/Backup': everything('admin'),
  'cluster.v1.Cluster/CreateAccessKey': everything('admin'),
  'cluster.v1.Cluster/ListAccessKeys': everything('admin'),
  'cluster.v1.Cluster/RevokeAccessKey': everything('admin'),
  'cluster.v1.Cluster/GetPolicy': everything('admin'),
  'cluster.v1.Cluster/SetPolicy': everything('admin'),
  // SQL can read everything that the node's database user can, including other schemas and files on the database
  // server.
  'cluster.v1.Cluster/Sql': everything('admin'),

  'grpc.health.v1.Health/Check': nothing,
  'grpc.health.v1.Health/Watch': nothing,
  'grpc.reflection.v1.ServerReflection/ServerReflectionInfo': nothing,
  'grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo': nothing,

  'POST /api/v1/ledgers': NEW_LEDGERS,
  'POST /api/v1/accounts': ACCOUNTS_TO_OPEN,
  'PATCH /api/v1/accounts/{name}': ACCOUNTS_TO_OPEN,
  'POST /api/v1/transfers': BOTH_ACCOUNTS,
  'POST /api/v1/transfers/{request_id}/post': BOTH_ACCOUNTS,
  'POST /api/v1/transfers/{request_id}/void': BOTH_ACCOUNTS,
  'POST /api/v1/transfers/{request_id}/reverse': BOTH_ACCOUNTS,
  'POST /api/v1/transactions': BOTH_ACCOUNTS,
  'GET /api/v1/accounts': READ_LIST,
  'GET /api/v1/accounts/{name}': READ_ACCOUNTS,
  'GET /api/v1/accounts/{name}/balance': READ_ACCOUNTS,
  'GET /api/v1/accounts/{name}/statement': READ_ACCOUNTS,
  'GET /api/v1/accounts/{name}/events': READ_ACCOUNTS,
  'GET /api/v1/balances': READ_ACCOUNTS,
  'GET /api/v1/transfers': READ_LIST,
  'GET /api/v1/sagas': everything('read'),
  'GET /api/v1/transfers/{request_id}': READ_EITHER_ACCOUNT,
  'GET /api/v1/transfers/{request_id}/proof': READ_EITHER_ACCOUNT,
  'GET /api/v1/records/events': on('the stream', 'consume'),
  'POST /api/v1/records': on('the stream', 'produce'),
  'POST /api/v1/streams': CHANGE_STREAM,
  'POST /api/v1/streams/{name}/records': on('the stream', 'produce'),
  'GET /api/v1/streams': LIST_STREAMS,
  'GET /api/v1/streams/{name}': LIST_STREAMS,
  'DELETE /api/v1/streams/{name}': CHANGE_STREAM,
  'DELETE /api/v1/consumers/{consumer}': CHANGE_STREAM,
  'POST /api/v1/consumers/{consumer}/reset': CHANGE_STREAM,
  'DELETE /api/v1/streams/{name}/consumers/{consumer}': CHANGE_STREAM,
  'POST /api/v1/streams/{name}/consumers/{consumer}/reset': CHANGE_STREAM,
  'POST /api/v1/webhooks': everything('admin'),
  'GET /api/v1/webhooks': everything('admin'),
  'DELETE /api/v1/webhooks/{name}': everything('admin'),
  'POST /api/v1/webhooks/{name}/pause': everything('admin'),
  'POST /api/v1/webhooks/{name}/resume': everything('admin'),
  'POST /api/v1/webhooks/{name}/rotate-secret': everything('admin'),
  'GET /api/v1/head': credentials,
  'GET /api/v1/head/consistency': credentials,
  'GET /api/v1/checkpoint': credentials,
  'GET /api/v1/cluster': credentials,
  'POST /api/v1/cluster/leader': everything('admin'),
  'POST /api/v1/cluster/snapshots': everything('admin'),
  'GET /api/v1/access': credentials,
  'GET /metrics': credentials,
  'GET /healthz': nothing,
  'GET /readyz': nothing,
  // The console page and the API description are the same on every cluster. The page fetches its data with separate
  // calls.
  'GET /': nothing,
  'GET /assets/{file}': nothing,
  'GET /reach': nothing,
  'GET /openapi.json': nothing,
};
