/** `/api/v1/sagas`: cross-partition transfers that are in progress. */
import { sagasOf } from '../../../service/ledger/sagas';
import { CONSISTENCY, consistencyOf, wholeNumber } from '../query';
import { ok, type Reply } from '../reply';
import { endpoint, type HttpRequest, type Methods } from '../router';
import { type Backend } from '../../../service/backend';

const PARAMETERS = { once: ['partition', 'id', ...CONSISTENCY] };

export function sagaRoutes(node: Backend): Record<string, Methods> {
  return { '/api/v1/sagas': { GET: endpoint(PARAMETERS, (request) => listSagas(node, request)) } };
}

async function listSagas(node: Backend, { query, budget }: HttpRequest): Promise<Reply> {
  const selector = { partition: wholeNumber(query, 'partition'), id: query.get('id') ?? '' };
  const { value: sagas, position } = await sagasOf(node.ledger, selector, consistencyOf(query), budget);
  return ok({ sagas, ...position });
}
