/**
 * The catalogue of error reasons: the errors that the node, its APIs, the client and the CLI report when a call
 * produces no ledger result. To add a reason, add it to the file of its area in reasons/ and regenerate docs/errors.md.
 * Ledger results and validation errors are in src/ledger/commands/result-codes.ts.
 */
import { ACCOUNTING } from './reasons/accounting';
import type { ErrorCode, Reasons } from './reason-table';
import { ACCESS } from './reasons/access';
import { ACCESS_KEYS } from './reasons/access-keys';
import { CLIENT } from './reasons/client';
import { CONSUMERS } from './reasons/consumers';
import { DRY_RUNS } from './reasons/dry-runs';
import { HISTORY } from './reasons/history';
import { HTTP } from './reasons/http';
import { IMPORT } from './reasons/import';
import { LOG } from './reasons/log';
import { NODE } from './reasons/node';
import { OPERATORS } from './reasons/operators';
import { PRODUCERS } from './reasons/producers';
import { PROOFS } from './reasons/proofs';
import { REQUESTS } from './reasons/requests';
import { WEBHOOKS } from './reasons/webhooks';

/** All error reasons, grouped into the sections of docs/errors.md. */
export const REASON_SECTIONS = {
  'The node': NODE,
  'Requests and reads': REQUESTS,
  'The log and its streams': LOG,
  Producers: PRODUCERS,
  Consumers: CONSUMERS,
  Webhooks: WEBHOOKS,
  'History and SQL': HISTORY,
  'Charts, reports and closed periods': ACCOUNTING,
  'Dry runs': DRY_RUNS,
  Proofs: PROOFS,
  Operators: OPERATORS,
  'Access keys': ACCESS_KEYS,
  HTTP,
  Access: ACCESS,
  'The client': CLIENT,
  'Bulk import': IMPORT,
};

type Section = (typeof REASON_SECTIONS)[keyof typeof REASON_SECTIONS];
type WithCode<S> = { [Name in keyof S]: S[Name] extends readonly [ErrorCode, ...string[]] ? Name : never }[keyof S];
type ServerReasonOf<S> = S extends Reasons ? WithCode<S> : never;

/** A reason that a server can return. */
export type Reason = ServerReasonOf<Section>;

interface ReasonInfo {
  readonly grpc: Reasons[string][0];
  readonly meaning: string;
  readonly advice: string;
}

const BY_NAME = new Map<string, ReasonInfo>(
  Object.values<Reasons>(REASON_SECTIONS)
    .flatMap((reasons) => Object.entries(reasons))
    .map(([name, [grpc, meaning, advice]]) => [name, { grpc, meaning, advice }]),
);

/**
 * Looks up an error reason. Returns undefined if it is unknown.
 * @param name the reason in upper snake case
 */
export function reasonByName(name: string): ReasonInfo | undefined {
  return BY_NAME.get(name);
}

export function reasonNames(): string[] {
  return [...BY_NAME.keys()];
}

/**
 * Whether this program knows the reason. A reason that comes from another node, which may run a newer version, must be
 * checked.
 */
export function isReason(name: string): name is Reason {
  const code = BY_NAME.get(name)?.grpc;
  return code !== undefined && code !== 'CANCELLED';
}

export function codeOf(reason: Reason): ErrorCode {
  return BY_NAME.get(reason)?.grpc as ErrorCode;
}
