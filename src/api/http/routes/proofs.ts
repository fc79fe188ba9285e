/** Proofs, heads and checkpoints. */
import { continuationJson } from '../../../proof/consistency-proof';
import { headJson, proofJson } from '../../../proof/transfer-proof';
import { checkpointOf, consistencyProofOf, headOf, proofOf } from '../../../service/ledger/proofs';
import { CONSISTENCY, CONSISTENCY_ONLY, consistencyOf, wholeNumber } from '../query';
import { ok, type Reply, text } from '../reply';
import { endpoint, type HttpRequest, type Methods } from '../router';
import { type Backend } from '../../../service/backend';

const PARTITION_PARAMETERS = { once: ['partition'] };
const CONSISTENCY_PROOF_PARAMETERS = { once: ['partition', 'from', 'to', ...CONSISTENCY] };

export function proofRoutes(node: Backend): Record<string, Methods> {
  return {
    '/api/v1/transfers/{request_id}/proof': { GET: endpoint(CONSISTENCY_ONLY, (request) => getProof(node, request)) },
    '/api/v1/head': {
      GET: endpoint(PARTITION_PARAMETERS, ({ query }) =>
        ok(headJson(headOf(node.ledger, wholeNumber(query, 'partition')))),
      ),
    },
    '/api/v1/head/consistency': {
      GET: endpoint(CONSISTENCY_PROOF_PARAMETERS, (request) => getConsistency(node, request)),
    },
    '/api/v1/checkpoint': {
      GET: endpoint(PARTITION_PARAMETERS, ({ query }) =>
        text(checkpointOf(node.ledger, wholeNumber(query, 'partition')), 'text/plain; charset=utf-8'),
      ),
    },
  };
}

async function getProof(node: Backend, request: HttpRequest): Promise<Reply> {
  const id = request.params['request_id'] ?? '';
  return ok(proofJson(await proofOf(node.ledger, id, consistencyOf(request.query), request)));
}

async function getConsistency(node: Backend, { query, budget }: HttpRequest): Promise<Reply> {
  const sizes = {
    partition: wholeNumber(query, 'partition'),
    from: wholeNumber(query, 'from'),
    to: wholeNumber(query, 'to'),
    fromField: 'from',
  };
  return ok(continuationJson(await consistencyProofOf(node.ledger, sizes, consistencyOf(query), budget)));
}
