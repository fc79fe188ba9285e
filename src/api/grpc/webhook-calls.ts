/** The methods of `log.v1.Log` that manage webhooks. */
import { type UntypedServiceImplementation } from '@grpc/grpc-js';
import { definedFields } from '../../platform/values';
import {
  createWebhook,
  deleteWebhook,
  listWebhooks,
  pauseWebhook,
  resumeWebhook,
  rotateWebhookSecret,
  updateWebhook,
} from '../../service/streams/webhooks';
import { type GrpcApi, type UnaryHandlers } from './grpc-api';
import { offsetOf } from './record-codec';

export function webhookCalls(api: GrpcApi): UntypedServiceImplementation {
  const { node } = api;
  return api.unaryMethods({
    async CreateWebhook({ name, url, filter, from, batch_size: batchSize, concurrency }, context) {
      const spec = { name, url, filter: filter ?? undefined, from: from === undefined ? undefined : offsetOf(from) };
      const secret = await createWebhook(node, { ...spec, batchSize, concurrency }, context);
      return { secret };
    },
    ListWebhooks: async (request, context) => ({
      webhooks: (await listWebhooks(node, context, request.full_urls)).map(
        ({ filter, createdAt, createdBy, nextOffsets, batchSize, concurrency, ...webhook }) => ({
          ...webhook,
          ...definedFields({ batch_size: batchSize, concurrency }),
          filter: filter ?? null,
          created_at: createdAt,
          created_by: createdBy,
          next_offset: nextOffsets[0] ?? 0,
          next_offsets: [...nextOffsets],
        }),
      ),
    }),
    async UpdateWebhook({ name, url, filter, clear_filter: clearFilter, batch_size: batchSize, concurrency }, context) {
      await updateWebhook(
        node,
        { name, url, filter: filter ?? undefined, clearFilter, batchSize, concurrency },
        context,
      );
      return {};
    },
    async DeleteWebhook({ name }, context) {
      const { count, isComplete } = await deleteWebhook(node, name, context);
      return { dropped: count, dropped_is_complete: isComplete };
    },
    PauseWebhook: ({ name }, context) => pauseWebhook(node, name, context).then(() => ({})),
    ResumeWebhook: ({ name }, context) => resumeWebhook(node, name, context).then(() => ({})),
    async RotateWebhookSecret({ name, overlap_ms }, context) {
      const overlapMs = overlap_ms === undefined ? undefined : Number(overlap_ms);
      return { secret: await rotateWebhookSecret(node, { name, overlapMs }, context) };
    },
  } satisfies UnaryHandlers);
}
