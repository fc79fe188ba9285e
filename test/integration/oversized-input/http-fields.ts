/** Sends oversized input to every HTTP operation. The table comes from the OpenAPI document, so it covers new fields too. */
import { type HttpRow, httpRowsOf, type OpenApi } from './http-table';
import { MAX_RESPONSE_BYTES, mistakesOf, sendHttp } from './small-heap-node';

async function httpMistake(row: HttpRow): Promise<string | undefined> {
  const { status: got, text } = await sendHttp(row);
  // A batch reports the status of each transfer in its body.
  const isBatch = got === 200 && row.url.endsWith('/transfer-batches');
  const reported = isBatch ? (JSON.parse(text) as { results: { status: number }[] }).results[0]?.status : got;
  const isRight = reported === row.status && (row.code === undefined || text.includes(`"code":"${row.code}"`));
  return isRight && text.length <= MAX_RESPONSE_BYTES ? undefined : `${row.title}: ${got} ${text.slice(0, 200)}`;
}

test('HTTP: every parameter and field of every operation', async () => {
  const { text } = await sendHttp({ method: 'GET', url: '/openapi.json', body: () => '' });
  const rows = httpRowsOf(JSON.parse(text) as OpenApi);
  expect(rows.length).toBeGreaterThan(300);
  expect(await mistakesOf(rows, httpMistake)).toEqual([]);
});
