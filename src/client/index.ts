/** The TypeScript client. See docs/client.md. */
export { LedgerClient } from './ledger-client';
export { LedgerError, ClientReason, type ErrorCode } from './errors';
export { placementKeyOf } from '../placement/account-placement';
export { partitionOfKey } from '../placement/key-partition';
export type { LogStream } from './streams/log-stream';
export { packTransfers } from './batching/row-packing';
export { parseKeys, type ProvenTransfer, type PublishedKeys, verifyProof } from '../proof/verify-proof';
export {
  headJson,
  parseHead,
  parseProof,
  ProofError,
  proofJson,
  type ProofKind,
  proofKind,
  type TransferProof,
} from '../proof/transfer-proof';
export { checkpointSize, originOf, verifierKey, witnessRequest } from '../proof/checkpoint';
export {
  consistencyJson,
  type ConsistencyProof,
  isConsistencyProof,
  parseConsistency,
  verifyConsistency,
} from '../proof/consistency-proof';
export type { SignedHead } from '../proof/signed-head';
export { startTemporaryNode, type TemporaryNode, type TemporaryNodeOptions } from './temporary-node';
export { newKsuid } from './ids/ksuid';
export { uuidForPartition } from './ids/transfer-ids';
export { uuidV7 } from './ids/uuid-v7';
export { decodeLedgerRecord, type LedgerRecord } from './streams/ledger-record';
export { type ErrorReason, resultName, type ResultName } from './names';
export { whyUnsendable } from './arguments';
export type { AuditDifference, AuditOptions, AuditProgress, AuditResult } from './audit-calls';
export type { DryRunStream } from './dry-run';
export type {
  AccessKeyView,
  GroupStatus,
  MemberView,
  NodeStatus,
  PartitionList,
  PartitionReplicas,
  LedgerPartitionView,
  ClusterHealth,
  HealthProblem,
  ServerStatus,
  SqlRows,
} from './cluster-calls';
export type {
  DeleteWebhookOptions,
  DroppedDeliveries,
  ListWebhooksOptions,
  RotateSecretOptions,
  WebhookFilter,
  WebhookOptions,
  WebhookUpdate,
  WebhookView,
} from './streams/webhook-calls';
export type { Events } from './streams/events';
export type * from './streams/event-options';
export type {
  AccountEventData,
  DeliveryFormat,
  EventType,
  EventTypePattern,
  LedgerEvent,
  PeriodEventData,
  TransactionEventData,
  TransferEventData,
} from '../proto/event-types';
export type { ResetConsumerOptions } from './streams/log-stream';
export { type ClientSettings, clientSettings, type SettingsOptions } from './settings';
export type * from './types';
export type * from './flows/flow-types';
export type { Accounting } from './accounting/accounting';
export type * from './accounting/accounting-types';
export {
  type BalanceProof,
  balanceProofJson,
  isBalanceProof,
  parseBalanceProof,
  type ProvenBalance,
  sealJson,
  type SignedSeal,
  verifyBalanceProof,
} from '../proof/balance-proof';
