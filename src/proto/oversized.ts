import { MalformedRequest } from './malformed';
import { type ExceededLimit } from './wire-check';

/** A request that was not decoded because one of its fields is too large. */
export class OversizedRequest extends MalformedRequest {
  /**
   * Describes one oversized request.
   * @param decodeRest decodes the request without its lists and without the oversized field, or returns undefined if
   * that fails too
   */
  constructor(
    readonly excess: ExceededLimit,
    readonly decodeRest: () => object | undefined,
  ) {
    super(`${excess.field} has ${excess.size ?? 'too many'} ${excess.unit}; at most ${excess.limit} are allowed`);
  }
}
