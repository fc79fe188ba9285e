/** `/api/v1/streams`: creates, shows and deletes streams, and resets and deletes their consumers. */
import { type CatalogStream } from '../../../ledger/metadata/catalog-table';
import { type ConsumerName, deleteConsumer, resetConsumer } from '../../../service/streams/consumers';
import { type Partitions } from '../../../service/streams/partitions';
import {
  type ConsumerPosition,
  createStream,
  deleteStream,
  describeStream,
  listStreams,
} from '../../../service/streams/streams';
import { optionalInteger, optionalText, parseObject, refuseUnknownFields } from '../body';
import { NO_PARAMETERS } from '../query';
import { ok, type Reply } from '../reply';
import { endpoint, type HttpRequest, type Methods } from '../router';
import { type Backend } from '../../../service/backend';

export function streamRoutes(node: Backend, partitions: Partitions): Record<string, Methods> {
  const consumer: Methods = {
    DELETE: endpoint(NO_PARAMETERS, async (request) => {
      const name = consumerNameOf(request);
      await deleteConsumer(node, name, request);
      return ok({ deleted: name.consumer });
    }),
  };
  const consumerReset: Methods = { POST: endpoint(NO_PARAMETERS, (request) => reset(node, partitions, request)) };
  return {
    '/api/v1/consumers/{consumer}': consumer,
    '/api/v1/consumers/{consumer}/reset': consumerReset,
    '/api/v1/streams/{name}/consumers/{consumer}': consumer,
    '/api/v1/streams/{name}/consumers/{consumer}/reset': consumerReset,
    '/api/v1/streams': {
      GET: endpoint(NO_PARAMETERS, async (request) =>
        ok({ streams: (await listStreams(node, request)).map(streamJson) }),
      ),
      POST: endpoint(NO_PARAMETERS, (request) => create(node, request)),
    },
    '/api/v1/streams/{name}': {
      GET: endpoint(NO_PARAMETERS, (request) => describe(node, partitions, request)),
      DELETE: endpoint(NO_PARAMETERS, async (request) => {
        const name = streamNameOf(request);
        await deleteStream(node, name, request);
        return ok({ deleted: name });
      }),
    },
  };
}

async function create(node: Backend, request: HttpRequest): Promise<Reply> {
  const body = parseObject(request.body);
  const name = optionalText(body, 'name') ?? '';
  const partitions = optionalInteger(body, 'partitions') ?? 1;
  refuseUnknownFields(body, ['name', 'partitions']);
  return ok(streamJson(await createStream(node, { name, partitions }, request)), 201);
}

async function describe(node: Backend, partitions: Partitions, request: HttpRequest): Promise<Reply> {
  const {
    stream,
    partitions: views,
    positions,
  } = await describeStream(node, partitions, streamNameOf(request), request);
  return ok({
    ...streamJson(stream),
    partitions: views.map(({ partition, group, leader, members, firstOffset, nextOffset }) => ({
      partition,
      group,
      leader: leader === '' ? null : leader,
      members,
      first_offset: firstOffset,
      next_offset: nextOffset,
    })),
    positions: positions.map(positionJson),
  });
}

async function reset(node: Backend, partitions: Partitions, request: HttpRequest): Promise<Reply> {
  const body = parseObject(request.body);
  const to = optionalText(body, 'to') ?? '';
  const offset = optionalInteger(body, 'offset');
  const partition = optionalInteger(body, 'partition');
  refuseUnknownFields(body, ['to', 'offset', 'partition']);
  const positions = await resetConsumer(
    node,
    partitions,
    { ...consumerNameOf(request), to, offset, partition },
    request,
  );
  return ok({ positions: positions.map(positionJson) });
}

function consumerNameOf(request: HttpRequest): ConsumerName {
  return { consumer: request.params['consumer'] ?? '', stream: streamNameOf(request) };
}

function positionJson({ nextOffset, ...position }: ConsumerPosition): object {
  return { ...position, next_offset: nextOffset };
}

function streamNameOf({ params }: HttpRequest): string {
  return params['name'] ?? '';
}

function streamJson({ name, partitions, createdAt }: CatalogStream): object {
  return { name, partitions: partitions.length, created_at: createdAt };
}
