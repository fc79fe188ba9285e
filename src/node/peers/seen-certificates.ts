/** Asks the other members whether a certificate is in use, because a client may call only one of them. */
import { z } from 'zod';
import { decodeBody, encodeJson, PEER_CALLS } from '../../group/peers/peer-calls';
import { CallError, type PeerTransport } from '../../raft/transport';
import { FIRST_GROUP } from '../data/data-directory';

const CALL_TIMEOUT_MS = 1_000;
const REQUEST_SCHEMA = z.object({ name: z.string() });
const ANSWER_SCHEMA = z.object({ isSeen: z.boolean() });

/**
 * Answers the other members, and returns the function that asks them.
 * @param hasSeen whether a certificate with this name has called this node
 */
export function shareSeenCertificates(
  transport: PeerTransport,
  peers: () => readonly string[],
  hasSeen: (name: string) => boolean,
): (name: string) => Promise<boolean> {
  transport.handleInGroup(FIRST_GROUP, PEER_CALLS.seenCertificate, ({ body }) =>
    Promise.resolve(encodeJson({ isSeen: hasSeen(decodeBody(REQUEST_SCHEMA, body).name) })),
  );
  const ask = async (peer: string, name: string): Promise<boolean> => {
    try {
      const options = { timeoutMs: CALL_TIMEOUT_MS };
      const answer = await transport.call(peer, FIRST_GROUP, PEER_CALLS.seenCertificate, encodeJson({ name }), options);
      return decodeBody(ANSWER_SCHEMA, answer).isSeen;
    } catch (error) {
      // A member that is down must not keep an operator from replacing a key.
      if (error instanceof CallError) return false;
      throw error;
    }
  };
  return async (name) => (await Promise.all(peers().map((peer) => ask(peer, name)))).includes(true);
}
