/** Proofs, heads and checkpoints. */
import { type NodePort } from '../../../group/node-port';
import { continuationJson } from '../../../proof/consistency-proof';
import { headJson, proofJson } from '../../../proof/transfer-proof';
import { checkpointOf, consistencyProofOf, headOf, proofOf } from '../../../service/ledger/proofs';
import { CONSISTENCY, CONSISTENCY_ONLY, consistencyOf, wholeNumber } from '../query';
import { ok, type Reply, text } from '../reply';
import { endpoint, type HttpRequest, type Methods } from '../router';

const PARTITION_PARAMETERS = { once: ['partition'] };
const CONSISTENCY_PROOF_PARAMETERS = { once: ['partition', 'from', 'to', ...CONSISTENCY] };

export function proofRoutes(port: NodePort): Record<string, Methods> {
  return {
    '/api/v1/transfers/{request_id}/proof': { GET: endpoint(CONSISTENCY_ONLY, (request) => getProof(port, request)) },
    '/api/v1/head': {
      GET: endpoint(PARTITION_PARAMETERS, ({ query }) => ok(headJson(headOf(port, wholeNumber(query, 'partition'))))),
    },
    '/api/v1/head/consistency': {
      GET: endpoint(CONSISTENCY_PROOF_PARAMETERS, (request) => getConsistency(port, request)),
    },
    '/api/v1/checkpoint': {
      GET: endpoint(PARTITION_PARAMETERS, ({ query }) =>
        text(checkpointOf(port, wholeNumber(query, 'partition')), 'text/plain; charset=utf-8'),
      ),
    },
  };
}

async function getProof(port: NodePort, request: HttpRequest): Promise<Reply> {
  const id = request.params['request_id'] ?? '';
  return ok(proofJson(await proofOf(port, id, consistencyOf(request.query), request)));
}

async function getConsistency(port: NodePort, { query, budget }: HttpRequest): Promise<Reply> {
  const sizes = {
    partition: wholeNumber(query, 'partition'),
    from: wholeNumber(query, 'from'),
    to: wholeNumber(query, 'to'),
    fromField: 'from',
  };
  return ok(continuationJson(await consistencyProofOf(port, sizes, consistencyOf(query), budget)));
}
