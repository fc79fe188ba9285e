/** Health, readiness and metrics. */
import { z } from 'zod';
import { type Readiness } from '../../../group/status-views';
import { DIAGNOSTIC, NEEDS_NOTHING } from '../../../security/permissions/call-permissions';
import { ANY_PARAMETERS } from '../query';
import { ok, text } from '../reply';
import { route } from '../route';
import { namedSchema, Text } from '../schemas';

const StatusSchema = namedSchema(
  'Status',
  z.object({
    status: z.enum(['ok', 'unavailable']),
    message: Text.optional(),
    code: Text.optional(),
    warning: Text.optional(),
  }),
);

const STOPPING_READINESS: Readiness = { ready: false, reason: 'The node is stopping.' };

export const OPERATION_ROUTES = [
  route('GET /healthz', {
    id: 'getHealth',
    summary: 'Check that the node is alive',
    permission: NEEDS_NOTHING,
    query: ANY_PARAMETERS,
    responses: { 200: ['The node is alive.', StatusSchema] },
    handle: () => ok({ status: 'ok' } as const),
  }),
  route('GET /readyz', {
    id: 'getReadiness',
    summary: 'Check that the node is ready to serve',
    permission: NEEDS_NOTHING,
    query: ANY_PARAMETERS,
    responses: { 200: ['The node is ready.', StatusSchema], 503: ['The node is not ready.', StatusSchema] },
    handle(_, { node, isStopping }) {
      const { ready, reason, warning } = isStopping() ? STOPPING_READINESS : node.cluster.readiness();
      if (ready) return ok({ status: 'ok', warning } as const);
      return ok({ status: 'unavailable', message: reason, code: 'not_ready' } as const, 503, { 'Retry-After': '1' });
    },
  }),
  route('GET /metrics', {
    id: 'getMetrics',
    summary: 'Get the metrics in the Prometheus text format',
    permission: DIAGNOSTIC,
    query: ANY_PARAMETERS,
    responses: { 200: ['The metrics.', 'text/plain'] },
    async handle({ access }, { node }) {
      const metrics = await node.cluster.metricsText({ showsNames: access.mayMonitorTenants() });
      return text(metrics, 'text/plain; version=0.0.4; charset=utf-8');
    },
  }),
];
