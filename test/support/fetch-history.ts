const ATTEMPTS = 12;

/** Like `fetch`, but asks again while the projection is behind, as it can be on a busy machine. The node waits each time. */
export async function fetchHistory(url: string, init?: RequestInit): Promise<Response> {
  for (let attempt = 1; ; attempt++) {
    const response = await fetch(url, init);
    const isBehind = response.status === 503 && (await response.clone().text()).includes('"projection_behind"');
    if (!isBehind || attempt === ATTEMPTS) return response;
  }
}
