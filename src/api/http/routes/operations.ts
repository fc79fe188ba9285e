/** Health, readiness and metrics. */
import { type NodePort, type Readiness } from '../../../group/node-port';
import { ok, type Reply, text } from '../reply';
import { ANY_PARAMETERS } from '../query';
import { endpoint, type Methods } from '../router';

export function operationRoutes(port: NodePort, isStopping: () => boolean): Record<string, Methods> {
  return {
    '/healthz': { GET: endpoint(ANY_PARAMETERS, () => ok({ status: 'ok' })) },
    '/readyz': { GET: endpoint(ANY_PARAMETERS, () => readiness(port, isStopping())) },
    '/metrics': { GET: endpoint(ANY_PARAMETERS, () => metrics(port)) },
  };
}

async function metrics(port: NodePort): Promise<Reply> {
  return text(await port.metricsText(), 'text/plain; version=0.0.4; charset=utf-8');
}

function readiness(port: NodePort, stopping: boolean): Reply {
  const { ready, why, warning }: Readiness = stopping
    ? { ready: false, why: 'The node is stopping.' }
    : port.readiness();
  if (ready) return ok({ status: 'ok', ...(warning !== undefined && { warning }) });
  return ok({ status: 'unavailable', message: why, code: 'not_ready' }, 503, RETRY_HEADERS);
}

const RETRY_HEADERS = { 'Retry-After': '1' };
