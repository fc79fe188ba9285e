/** Health, readiness and metrics. */
import { type Readiness } from '../../../group/node-port';
import { ok, type Reply, text } from '../reply';
import { ANY_PARAMETERS } from '../query';
import { endpoint, type Methods } from '../router';
import { type Backend } from '../../../service/backend';

export function operationRoutes(node: Backend, isStopping: () => boolean): Record<string, Methods> {
  return {
    '/healthz': { GET: endpoint(ANY_PARAMETERS, () => ok({ status: 'ok' })) },
    '/readyz': { GET: endpoint(ANY_PARAMETERS, () => readiness(node, isStopping())) },
    '/metrics': { GET: endpoint(ANY_PARAMETERS, () => metrics(node)) },
  };
}

async function metrics(node: Backend): Promise<Reply> {
  return text(await node.cluster.metricsText(), 'text/plain; version=0.0.4; charset=utf-8');
}

function readiness(node: Backend, stopping: boolean): Reply {
  const { ready, why, warning }: Readiness = stopping
    ? { ready: false, why: 'The node is stopping.' }
    : node.cluster.readiness();
  if (ready) return ok({ status: 'ok', ...(warning !== undefined && { warning }) });
  return ok({ status: 'unavailable', message: why, code: 'not_ready' }, 503, RETRY_HEADERS);
}

const RETRY_HEADERS = { 'Retry-After': '1' };
