/** The names of results and error reasons. A newer server can return names that these types do not list yet. */
import type { status } from '@grpc/grpc-js';
import type { REASON_SECTIONS } from '../errors/catalogue';
import { type ResultCode, resultInfo, type ValidationErrorName } from '../ledger/commands/result-codes';
import type { UnlistedName } from './unlisted-name';

/** One of the given names. Only `ledger-node-client` refuses other strings. */
type OneOf<Name extends string> = Name | UnlistedName;

type KnownResult = Lowercase<keyof typeof ResultCode> | ValidationErrorName | 'memory_full';
type Sections = typeof REASON_SECTIONS;
type CataloguedReason = { [Title in keyof Sections]: keyof Sections[Title] }[keyof Sections];

/** `ok`, or why the ledger refused a request. `Other` adds the further values that one field can have. */
export type ResultName<Other extends string = never> = OneOf<KnownResult | Other>;

/** Why a call failed: a reason of docs/errors.md, a refusal in upper case, or the gRPC code of a transport error. */
export type ErrorReason = OneOf<Exclude<CataloguedReason | Uppercase<KnownResult> | keyof typeof status, 'OK'>>;

/** Returns the name of a numeric result, such as `insufficient_funds` for 6. Throws a RangeError if it is unknown. */
export function resultName(code: ResultCode): ResultName {
  return resultInfo(code).name;
}
