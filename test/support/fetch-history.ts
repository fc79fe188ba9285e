import { setTimeout as sleep } from 'node:timers/promises';

const PATIENCE_MS = 60_000;
const PAUSE_MS = 250;

/** Like `fetch`, but asks again while the projection is behind, as it can be on a busy machine. */
export async function fetchHistory(url: string, init?: RequestInit): Promise<Response> {
  const deadline = performance.now() + PATIENCE_MS;
  for (;;) {
    const response = await fetch(url, init);
    const isBehind = response.status === 503 && (await response.clone().text()).includes('"projection_behind"');
    if (!isBehind || performance.now() > deadline) return response;
    await sleep(PAUSE_MS);
  }
}
