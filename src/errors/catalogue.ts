/**
 * The catalogue of error reasons: the errors that the node, its APIs, the client and the CLI report when a call
 * produces no ledger result. To add a reason, add it to the file of its area in reasons/ and regenerate docs/errors.md.
 * Ledger results and validation errors are in src/ledger/commands/result-codes.ts.
 */
import { ACCOUNTING_REASONS } from './reasons/accounting';
import type { ErrorCode, Reasons } from './reason-table';
import { ACCESS_REASONS } from './reasons/access';
import { ACCESS_KEY_REASONS } from './reasons/access-keys';
import { CLIENT_REASONS } from './reasons/client';
import { CONSUMER_REASONS } from './reasons/consumers';
import { DRY_RUN_REASONS } from './reasons/dry-runs';
import { HISTORY_REASONS } from './reasons/history';
import { HTTP_REASONS } from './reasons/http';
import { IMPORT_REASONS } from './reasons/import';
import { LOG_REASONS } from './reasons/log';
import { NODE_REASONS } from './reasons/node';
import { OPERATOR_REASONS } from './reasons/operators';
import { PRODUCER_REASONS } from './reasons/producers';
import { PROOF_REASONS } from './reasons/proofs';
import { REQUEST_REASONS } from './reasons/requests';
import { WEBHOOK_REASONS } from './reasons/webhooks';

/** All error reasons, grouped into the sections of docs/errors.md. */
export const REASON_SECTIONS = {
  'The node': NODE_REASONS,
  'Requests and reads': REQUEST_REASONS,
  'The log and its streams': LOG_REASONS,
  Producers: PRODUCER_REASONS,
  Consumers: CONSUMER_REASONS,
  Webhooks: WEBHOOK_REASONS,
  'History and SQL': HISTORY_REASONS,
  'Charts, reports and closed periods': ACCOUNTING_REASONS,
  'Dry runs': DRY_RUN_REASONS,
  Proofs: PROOF_REASONS,
  Operators: OPERATOR_REASONS,
  'Access keys': ACCESS_KEY_REASONS,
  HTTP: HTTP_REASONS,
  Access: ACCESS_REASONS,
  'The client': CLIENT_REASONS,
  'Bulk import': IMPORT_REASONS,
};

type Section = (typeof REASON_SECTIONS)[keyof typeof REASON_SECTIONS];
type NamesWithCode<S> = {
  [Name in keyof S]: S[Name] extends readonly [ErrorCode, ...string[]] ? Name : never;
}[keyof S];
type ServerReasonOf<S> = S extends Reasons ? NamesWithCode<S> : never;

/** A reason that a server can return. */
export type Reason = ServerReasonOf<Section>;

interface ReasonInfo {
  readonly grpc: Reasons[string][0];
  readonly meaning: string;
  readonly advice: string;
}

const REASONS_BY_NAME = new Map<string, ReasonInfo>(
  Object.values<Reasons>(REASON_SECTIONS)
    .flatMap((reasons) => Object.entries(reasons))
    .map(([name, [grpc, meaning, advice]]) => [name, { grpc, meaning, advice }]),
);

/**
 * Looks up an error reason. Returns undefined if it is unknown.
 * @param name the reason in upper snake case
 */
export function reasonByName(name: string): ReasonInfo | undefined {
  return REASONS_BY_NAME.get(name);
}

export function reasonNames(): string[] {
  return [...REASONS_BY_NAME.keys()];
}

/**
 * Whether this program knows the reason. Check every reason that comes from another node, because that node may run a
 * newer version.
 */
export function isReason(name: string): name is Reason {
  const code = REASONS_BY_NAME.get(name)?.grpc;
  return code !== undefined && code !== 'CANCELLED';
}

export function codeOf(reason: Reason): ErrorCode {
  return REASONS_BY_NAME.get(reason)?.grpc as ErrorCode;
}
