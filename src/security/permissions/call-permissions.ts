/**
 * The permission that a call requires. Every method of the .proto files must be listed below. If a method is missing,
 * calls to it are refused and a test fails. An HTTP route names its permission in its own definition.
 */
import { type Action } from './objects';

export type CallPermission =
  /** A probe, or the console's files, without which nobody could sign in. No credentials are needed or checked. */
  | { readonly needs: 'nothing' }
  /**
   * Any authenticated caller may make the call if it serves monitoring, or else if there is a policy. A diagnostic call
   * also works on a node that cannot catch up.
   */
  | { readonly needs: 'credentials'; readonly isMonitoring?: true; readonly isDiagnostic?: true }
  /** The caller needs all of these actions on `*`. */
  | { readonly needs: 'everything'; readonly actions: readonly Action[] }
  /**
   * The caller needs one of these actions on the objects that the request names. The handler checks these objects
   * through Access.
   */
  | { readonly needs: 'objects'; readonly actions: readonly Action[]; readonly objects: string };

export const NEEDS_NOTHING: CallPermission = { needs: 'nothing' };
export const NEEDS_CREDENTIALS: CallPermission = { needs: 'credentials' };
export const MONITORING: CallPermission = { needs: 'credentials', isMonitoring: true };
export const DIAGNOSTIC: CallPermission = { needs: 'credentials', isMonitoring: true, isDiagnostic: true };
export const needsOnAllObjects = (...actions: Action[]): CallPermission => ({ needs: 'everything', actions });
export const needsOnListedObjects = (objects: string, ...actions: Action[]): CallPermission => ({
  needs: 'objects',
  actions,
  objects,
});

export const CREATE_LEDGERS = needsOnListedObjects('each ledger', 'open');
export const OPEN_ACCOUNTS = needsOnListedObjects('each account', 'open');
export const TRANSFER_ON_BOTH_ACCOUNTS = needsOnListedObjects(
  'the debited and the credited account of each transfer',
  'transfer',
);
export const READ_ACCOUNTS = needsOnListedObjects('each account', 'read');
export const READ_EITHER_ACCOUNT = needsOnListedObjects('one of the two accounts', 'read');
export const READ_LIST = needsOnListedObjects('lists only what the caller may read', 'read');
export const RECONCILE = needsOnListedObjects(
  'the account; `apply` also needs `transfer` on the accounts that it changes',
  'read',
);
export const CHANGE_STREAM = needsOnListedObjects('the stream', 'admin');
export const LIST_STREAMS = needsOnListedObjects(
  'lists only the streams that the caller has a permission for',
  'consume',
  'produce',
  'admin',
);
const DRY_RUN = needsOnListedObjects('the same as for the real write, and `read` on each account', 'transfer', 'open');

export const CALL_PERMISSIONS: Readonly<Record<string, CallPermission>> = {
  'log.v1.Log/Produce': needsOnListedObjects('the stream', 'produce'),
  'log.v1.Log/ProduceStream': needsOnListedObjects('the stream of each record', 'produce'),
  'log.v1.Log/Consume': needsOnListedObjects('the stream', 'consume'),
  'log.v1.Log/ConsumeStream': needsOnListedObjects('the stream', 'consume'),
  'log.v1.Log/GetServers': DIAGNOSTIC,
  'log.v1.Log/CreateStream': CHANGE_STREAM,
  'log.v1.Log/SetStreamRetention': CHANGE_STREAM,
  'log.v1.Log/ListStreams': LIST_STREAMS,
  'log.v1.Log/DescribeStream': LIST_STREAMS,
  'log.v1.Log/DeleteStream': CHANGE_STREAM,
  'log.v1.Log/ResetConsumer': CHANGE_STREAM,
  'log.v1.Log/UpdateConsumer': CHANGE_STREAM,
  'log.v1.Log/DeleteConsumer': CHANGE_STREAM,
  'log.v1.Log/JoinConsumer': needsOnListedObjects('the stream', 'consume'),

  // Webhooks need `admin`, because once a webhook exists, it sends the selected records without further permission
  // checks.
  'log.v1.Log/CreateWebhook': needsOnAllObjects('admin'),
  'log.v1.Log/ListWebhooks': needsOnAllObjects('admin'),
  'log.v1.Log/UpdateWebhook': needsOnAllObjects('admin'),
  'log.v1.Log/DeleteWebhook': needsOnAllObjects('admin'),
  'log.v1.Log/PauseWebhook': needsOnAllObjects('admin'),
  'log.v1.Log/ResumeWebhook': needsOnAllObjects('admin'),
  'log.v1.Log/RotateWebhookSecret': needsOnAllObjects('admin'),

  'ledger.v1.Ledger/CreateLedgers': CREATE_LEDGERS,
  'ledger.v1.Ledger/OpenAccounts': OPEN_ACCOUNTS,
  'ledger.v1.Ledger/UpdateAccounts': OPEN_ACCOUNTS,
  'ledger.v1.Ledger/CreateTransfers': TRANSFER_ON_BOTH_ACCOUNTS,
  'ledger.v1.Ledger/SubmitBatches': TRANSFER_ON_BOTH_ACCOUNTS,
  'ledger.v1.Ledger/Send': TRANSFER_ON_BOTH_ACCOUNTS,
  'ledger.v1.Ledger/PostTransaction': TRANSFER_ON_BOTH_ACCOUNTS,
  'ledger.v1.Ledger/VoidTransaction': TRANSFER_ON_BOTH_ACCOUNTS,
  'ledger.v1.Ledger/ReverseTransaction': TRANSFER_ON_BOTH_ACCOUNTS,
  'ledger.v1.Ledger/Settle': TRANSFER_ON_BOTH_ACCOUNTS,
  'ledger.v1.Ledger/LabelTransfer': TRANSFER_ON_BOTH_ACCOUNTS,
  'ledger.v1.Ledger/LabelTransaction': TRANSFER_ON_BOTH_ACCOUNTS,
  'ledger.v1.Ledger/ListHolds': READ_ACCOUNTS,
  'ledger.v1.Ledger/GetTransaction': READ_EITHER_ACCOUNT,
  'ledger.v1.Ledger/BatchCalls': needsOnListedObjects(
    'each call needs the permissions of its method',
    'transfer',
    'read',
    'produce',
    'consume',
  ),
  'ledger.v1.Ledger/DryRun': DRY_RUN,
  // These requests are decoded on another thread, which cannot check permissions per account.
  'ledger.v1.Ledger/DryRunStream': needsOnAllObjects('transfer', 'open', 'read'),
  'ledger.v1.Ledger/GetAccount': READ_ACCOUNTS,
  'ledger.v1.Ledger/GetBalance': READ_ACCOUNTS,
  'ledger.v1.Ledger/GetBalances': READ_ACCOUNTS,
  'ledger.v1.Ledger/WatchBalances': READ_ACCOUNTS,
  'ledger.v1.Ledger/GetTransfer': READ_EITHER_ACCOUNT,
  'ledger.v1.Ledger/GetProof': READ_EITHER_ACCOUNT,
  'ledger.v1.Ledger/ListTransfers': READ_LIST,
  'ledger.v1.Ledger/ListTransfersWithSubaccounts': READ_ACCOUNTS,
  'ledger.v1.Ledger/ListAccounts': READ_LIST,
  'ledger.v1.Ledger/ListSagas': needsOnAllObjects('read'),
  'ledger.v1.Ledger/GetHead': NEEDS_CREDENTIALS,
  'ledger.v1.Ledger/GetCheckpoint': NEEDS_CREDENTIALS,
  'ledger.v1.Ledger/GetConsistencyProof': NEEDS_CREDENTIALS,

  'ledger.v1.Accounting/ListLedgers': READ_LIST,
  'ledger.v1.Accounting/SetTimeZone': CREATE_LEDGERS,
  'ledger.v1.Accounting/GetTimeZones': needsOnListedObjects(
    'considers only the accounts and ledgers that the caller may use',
    'read',
    'transfer',
    'open',
    'consume',
    'admin',
  ),
  'ledger.v1.Accounting/SetChart': CREATE_LEDGERS,
  'ledger.v1.Accounting/GetChart': READ_ACCOUNTS,
  'ledger.v1.Accounting/GetTotals': READ_ACCOUNTS,
  'ledger.v1.Accounting/GetSums': READ_ACCOUNTS,
  'ledger.v1.Accounting/GetStatement': READ_ACCOUNTS,
  'ledger.v1.Accounting/GetDailyBalances': READ_ACCOUNTS,
  'ledger.v1.Accounting/GetReport': READ_ACCOUNTS,
  'ledger.v1.Accounting/ClosePeriod': CREATE_LEDGERS,
  'ledger.v1.Accounting/ListClosedPeriods': READ_ACCOUNTS,
  'ledger.v1.Accounting/GetBalanceProof': READ_ACCOUNTS,
  'ledger.v1.Accounting/Reconcile': RECONCILE,
  'ledger.v1.Accounting/ImportTurn': needsOnListedObjects(
    'covers only accounts that the caller may also read',
    'transfer',
  ),
  'ledger.v1.Accounting/ExportTrialBalance': READ_ACCOUNTS,
  'ledger.v1.Accounting/ExportJournal': READ_ACCOUNTS,

  'ledger.v1.Events/ListEvents': READ_LIST,
  'ledger.v1.Events/WatchEvents': READ_LIST,

  'cluster.v1.Cluster/Status': DIAGNOSTIC,
  'cluster.v1.Cluster/CheckHealth': DIAGNOSTIC,
  'cluster.v1.Cluster/Audit': needsOnAllObjects('admin'),
  'cluster.v1.Cluster/Members': DIAGNOSTIC,
  'cluster.v1.Cluster/TransferLeadership': needsOnAllObjects('admin'),
  'cluster.v1.Cluster/AddMember': needsOnAllObjects('admin'),
  'cluster.v1.Cluster/RemoveMember': needsOnAllObjects('admin'),
  'cluster.v1.Cluster/ListPartitions': DIAGNOSTIC,
  'cluster.v1.Cluster/SetPartitionReplicas': needsOnAllObjects('admin'),
  'cluster.v1.Cluster/TakeSnapshot': needsOnAllObjects('admin'),
  'cluster.v1.Cluster/Backup': needsOnAllObjects('admin'),
  'cluster.v1.Cluster/CreateAccessKey': needsOnAllObjects('admin'),
  'cluster.v1.Cluster/ListAccessKeys': needsOnAllObjects('admin'),
  'cluster.v1.Cluster/RevokeAccessKey': needsOnAllObjects('admin'),
  'cluster.v1.Cluster/GetPolicy': needsOnAllObjects('admin'),
  'cluster.v1.Cluster/SetPolicy': needsOnAllObjects('admin'),
  // SQL can read everything that the node's database user can read, including other schemas and files on the database
  // server.
  'cluster.v1.Cluster/Sql': needsOnAllObjects('admin'),

  'grpc.health.v1.Health/Check': NEEDS_NOTHING,
  'grpc.health.v1.Health/Watch': NEEDS_NOTHING,
  'grpc.reflection.v1.ServerReflection/ServerReflectionInfo': DIAGNOSTIC,
  'grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo': DIAGNOSTIC,
};

/** These calls of an admin hand out all data. */
const EXPORTING_CALLS: ReadonlySet<string> = new Set(['cluster.v1.Cluster/Sql', 'cluster.v1.Cluster/Backup']);

/** Whether a call only monitors or administers the cluster, so that it neither reads nor changes money or records. */
export function isAdministration(call: string, permission: CallPermission): boolean {
  if (permission.needs === 'nothing' || permission.needs === 'credentials') return true;
  return permission.needs === 'everything' && permission.actions.includes('admin') && !EXPORTING_CALLS.has(call);
}

export function permissionOfMethod(method: string): CallPermission | undefined {
  return Object.hasOwn(CALL_PERMISSIONS, method) ? CALL_PERMISSIONS[method] : undefined;
}
