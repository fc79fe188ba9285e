/** `/api/v1/streams`: creates, shows and deletes streams, and resets and deletes their consumers. */
import { type CatalogStream } from '../../../ledger/metadata/catalog-table';
import { type NodePort } from '../../../group/node-port';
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

export function streamRoutes(port: NodePort, partitions: Partitions): Record<string, Methods> {
  const consumer: Methods = {
    DELETE: endpoint(NO_PARAMETERS, async (request) => {
      const name = consumerNameOf(request);
      await deleteConsumer(port, name, request);
      return ok({ deleted: name.consumer });
    }),
  };
  const consumerReset: Methods = { POST: endpoint(NO_PARAMETERS, (request) => reset(port, partitions, request)) };
  return {
    '/api/v1/consumers/{consumer}': consumer,
    '/api/v1/consumers/{consumer}/reset': consumerReset,
    '/api/v1/streams/{name}/consumers/{consumer}': consumer,
    '/api/v1/streams/{name}/consumers/{consumer}/reset': consumerReset,
    '/api/v1/streams': {
      GET: endpoint(NO_PARAMETERS, async (request) =>
        ok({ streams: (await listStreams(port, request)).map(streamJson) }),
      ),
      POST: endpoint(NO_PARAMETERS, (request) => create(port, request)),
    },
    '/api/v1/streams/{name}': {
      GET: endpoint(NO_PARAMETERS, (request) => describe(port, partitions, request)),
      DELETE: endpoint(NO_PARAMETERS, async (request) => {
        const name = streamNameOf(request);
        await deleteStream(port, name, request);
        return ok({ deleted: name });
      }),
    },
  };
}

async function create(port: NodePort, request: HttpRequest): Promise<Reply> {
  const body = parseObject(request.body);
  const name = optionalText(body, 'name') ?? '';
  const partitions = optionalInteger(body, 'partitions') ?? 1;
  refuseUnknownFields(body, ['name', 'partitions']);
  return ok(streamJson(await createStream(port, { name, partitions }, request)), 201);
}

async function describe(port: NodePort, partitions: Partitions, request: HttpRequest): Promise<Reply> {
  const {
    stream,
    partitions: views,
    positions,
  } = await describeStream(port, partitions, streamNameOf(request), request);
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

async function reset(port: NodePort, partitions: Partitions, request: HttpRequest): Promise<Reply> {
  const body = parseObject(request.body);
  const to = optionalText(body, 'to') ?? '';
  const offset = optionalInteger(body, 'offset');
  const partition = optionalInteger(body, 'partition');
  refuseUnknownFields(body, ['to', 'offset', 'partition']);
  const positions = await resetConsumer(
    port,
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
