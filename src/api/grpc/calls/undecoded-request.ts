/** The errors of requests that were refused before they were decoded. */
import { DEFAULT_LIMITS } from '../../../group/limits';
import { BlankFieldRequest, type MalformedRequest } from '../../../proto/malformed';
import { OversizedRequest } from '../../../proto/oversized';
import { ApiError, emptyValue, invalid } from '../../../service/errors';

export function undecodedRequestError(request: MalformedRequest): ApiError {
  if (request instanceof BlankFieldRequest) return emptyValue(request.field);
  if (!(request instanceof OversizedRequest)) {
    return new ApiError('MALFORMED_REQUEST', `The request is not a valid message: ${request.reason}.`);
  }
  const { field, unit, size, limit, containsMessages: holdsMessages } = request.excess;
  if (unit === 'bytes') {
    return invalid(field, field === 'policy' ? 'POLICY_TOO_LARGE' : 'FIELD_TOO_LARGE', `The field ${request.reason}.`);
  }
  if (unit === 'fields') return invalid(field, 'BATCH_TOO_LARGE', `The list ${request.reason}. Send it in parts.`);
  // Use the same error reasons as the handlers, so that a list that is too long gets the same reason whether or not the
  // request was decoded.
  const { pageItems } = DEFAULT_LIMITS;
  if (field.startsWith('filter.')) {
    return invalid('filter', 'FILTER_TOO_LARGE', `A filter has at most ${pageItems} items.`);
  }
  if (holdsMessages && size !== undefined) {
    return invalid(field, 'BATCH_TOO_LARGE', `The batch has ${size} items; at most ${limit} are allowed.`);
  }
  if (field === 'accounts' || field === 'ids') {
    return invalid(field, 'PAGE_TOO_LARGE', `At most ${pageItems} ${field} can be requested at once.`);
  }
  return invalid(field, 'FIELD_TOO_LARGE', `The field ${request.reason}.`);
}
