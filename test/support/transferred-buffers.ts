import { types } from 'node:util';
import { MessagePort } from 'node:worker_threads';

/**
 * Runs `work`, and counts the ArrayBuffers that it transfers to other threads. The first transfer makes V8 discard
 * all optimised code of the sending thread that uses typed arrays.
 */
export async function countTransferredBuffers<T>(work: () => Promise<T>): Promise<{ result: T; transferred: number }> {
  const postMessage = jest.spyOn(MessagePort.prototype, 'postMessage');
  try {
    const result = await work();
    const transferLists = postMessage.mock.calls.map(([, list]) => list);
    return { result, transferred: transferLists.flat().filter((item) => types.isArrayBuffer(item)).length };
  } finally {
    postMessage.mockRestore();
  }
}
