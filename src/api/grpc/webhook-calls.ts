/** The methods of `log.v1.Log` that manage webhooks. */
import { type UntypedServiceImplementation } from '@grpc/grpc-js';
import {
  type CreateWebhookRequest,
  type CreateWebhookResponse,
  type Int64,
  type ListWebhooksRequest,
  type ListWebhooksResponse,
  type RotateWebhookSecretRequest,
  type DeleteWebhookRequest,
  type PauseWebhookRequest,
  type ResumeWebhookRequest,
} from '../../proto/log-v1';
import { type CallContext } from '../../service/call-context';
import {
  createWebhook,
  deleteWebhook,
  listWebhooks,
  pauseWebhook,
  resumeWebhook,
  rotateWebhookSecret,
} from '../../service/streams/webhooks';
import { type GrpcApi } from './grpc-api';
import { offsetOf } from './record-codec';

export function webhookCalls(api: GrpcApi): UntypedServiceImplementation {
  const { node } = api;
  const change = (name: string, work: typeof deleteWebhook) =>
    api.unary<DeleteWebhookRequest | PauseWebhookRequest | ResumeWebhookRequest, object>(
      name,
      async (request, context: CallContext) => {
        await work(node, request.name, context);
        return {};
      },
    );
  return {
    CreateWebhook: api.unary<CreateWebhookRequest, CreateWebhookResponse>(
      'CreateWebhook',
      async ({ name, url, filter, from }, context) => {
        const spec = { name, url, filter: filter ?? undefined, from: from === undefined ? undefined : offsetOf(from) };
        return { secret: await createWebhook(node, spec, context) };
      },
    ),
    ListWebhooks: api.unary<ListWebhooksRequest, ListWebhooksResponse<Int64>>(
      'ListWebhooks',
      async (request, context) => ({
        webhooks: (await listWebhooks(node, context, request.full_urls)).map(
          ({ filter, createdAt, createdBy, nextOffsets, ...webhook }) => ({
            ...webhook,
            filter: filter ?? null,
            created_at: createdAt,
            created_by: createdBy,
            next_offset: nextOffsets[0] ?? 0,
            next_offsets: [...nextOffsets],
          }),
        ),
      }),
    ),
    DeleteWebhook: change('DeleteWebhook', deleteWebhook),
    PauseWebhook: change('PauseWebhook', pauseWebhook),
    ResumeWebhook: change('ResumeWebhook', resumeWebhook),
    RotateWebhookSecret: api.unary<RotateWebhookSecretRequest, CreateWebhookResponse>(
      'RotateWebhookSecret',
      async ({ name, overlap_ms }, context) => {
        const overlapMs = overlap_ms === undefined ? undefined : Number(overlap_ms);
        return { secret: await rotateWebhookSecret(node, { name, overlapMs }, context) };
      },
    ),
  };
}
