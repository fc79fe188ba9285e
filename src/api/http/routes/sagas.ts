/** `/api/v1/sagas`: cross-partition transfers that are in progress. */
import { type NodePort } from '../../../group/node-port';
import { sagasOf } from '../../../service/ledger/sagas';
import { CONSISTENCY, consistencyOf, wholeNumber } from '../query';
import { ok, type Reply } from '../reply';
import { endpoint, type HttpRequest, type Methods } from '../router';

const PARAMETERS = { once: ['partition', 'id', ...CONSISTENCY] };

export function sagaRoutes(port: NodePort): Record<string, Methods> {
  return { '/api/v1/sagas': { GET: endpoint(PARAMETERS, (request) => listSagas(port, request)) } };
}

async function listSagas(port: NodePort, { query, budget }: HttpRequest): Promise<Reply> {
  const selector = { partition: wholeNumber(query, 'partition'), id: query.get('id') ?? '' };
  const { value: sagas, position } = await sagasOf(port, selector, consistencyOf(query), budget);
  return ok({ sagas, ...position });
}
