/** Provokes the errors that any operation can have, and looks each status up in the OpenAPI document. */
import { head, LimitedNode } from '../limits/limited-node';

type Paths = Record<string, Record<string, { responses: Record<string, object>; requestBody?: object }>>;

let node: LimitedNode;

afterEach(() => node.close());

async function statusOf(request: string): Promise<string> {
  const { socket, received } = node.socket(request);
  const text = await received(/\r\n/);
  socket.destroy();
  return text.split(' ')[1]!;
}

test('every operation describes 400, 401, 413 and 429 if it answers them', async () => {
  let now = 0;
  node = await new LimitedNode({ quotas: { caller: { requestRate: 1 } }, now: () => now }).listen();
  const document = await node
    .socket(head('root', 'GET /openapi.json', { connection: 'close' }))
    .received(/"responses":\{"Error".*\}$/);
  const { paths } = JSON.parse(document.slice(document.indexOf('\r\n\r\n'))) as { paths: Paths };
  const missing: string[] = [];
  const seen = new Set<string>();
  for (const [path, operations] of Object.entries(paths)) {
    for (const [method, { responses, requestBody }] of Object.entries(operations)) {
      const line = `${method.toUpperCase()} ${path.replace(/\{\w+\}/g, 'x')}?unknown=1`;
      now += 1000;
      // A caller's second request within a second exceeds its rate limit.
      const requests = [head('root', line), head('root', line), head('-', line)];
      if (requestBody) requests.push(head('root', line, { 'content-length': 2_000_000, expect: '100-continue' }));
      for (const request of requests) {
        const status = await statusOf(request);
        seen.add(status);
        if (!(status in responses)) missing.push(`${method} ${path}: ${status}`);
      }
    }
  }
  expect(missing).toEqual([]);
  expect([...seen].sort()).toEqual(['200', '400', '401', '413', '429']);
});
