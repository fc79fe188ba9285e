/** Connects the check for copies to a node's configuration and peers. */
import { z } from 'zod';
import type { Gossip } from '../../discovery/gossip';
import { isLive } from '../../discovery/member';
import { decodeBody, encodeJson, PEER_CALLS } from '../../group/peers/peer-calls';
import { systemClock } from '../../platform/environment';
import { StartupError } from '../../platform/startup-error';
import { CallError, type PeerTransport } from '../../raft/transport';
import type { NodeConfig } from '../config/node-config';
import { type DataDirectory, FIRST_GROUP } from '../data/data-directory';
import { CopyCheck, type CopyCheckOptions } from './copy-check';
import { placeOf } from './place';

const CALL_TIMEOUT_MS = 2_000;
const ANSWER_SCHEMA = z.object({ isOriginal: z.boolean() });

/**
 * Rejects with a StartupError if the directory may be a copy of a member's. Such a node can do nothing without its peers,
 * whereas a cluster of one node serves in isolation.
 */
export async function openCopyCheck(
  config: NodeConfig,
  data: DataDirectory,
  parts: Pick<CopyCheckOptions, 'archiveActivity' | 'isVouchedFor' | 'onChange' | 'events'>,
): Promise<CopyCheck> {
  const check = await CopyCheck.open({
    ...parts,
    data,
    place: await placeOf(data.path),
    clusterName: config.clusterName,
    advertisedHost: config.advertiseRpcAddr?.host,
    renamedTo: config.archiveRenamedTo,
    codes: [...(config.confirm?.split(',') ?? []), config.archiveTakeover],
    doubtsEveryHost: config.archiveTakeover === 'off',
    now: () => systemClock.monotonicMs(),
  });
  const { request } = check;
  if (!request || check.mayContactPeers || data.knownPeers.length === 0) return check;
  throw new StartupError(`${data.path} belongs to a member of a cluster. ${request.message} ${request.advice}`, 2);
}

/** Call this before the port listens, because a node that does not know the question passes for one of release 0.8.0. */
export function answerVouches(transport: Pick<PeerTransport, 'handle'>, isOriginal: () => boolean): void {
  transport.handle(PEER_CALLS.vouch, async () => encodeJson({ isOriginal: isOriginal() }));
}

/** Asks all live members, because a node that is still catching up does not know the voters. */
export async function askForVouch(
  transport: Pick<PeerTransport, 'call'>,
  gossip: Pick<Gossip, 'members'>,
  { clusterId, nodeId }: Pick<DataDirectory, 'clusterId' | 'nodeId'>,
): Promise<boolean> {
  const ask = async (peer: string): Promise<boolean> => {
    try {
      const limits = { timeoutMs: CALL_TIMEOUT_MS };
      const answer = await transport.call(peer, FIRST_GROUP, PEER_CALLS.vouch, encodeJson({}), limits);
      return decodeBody(ANSWER_SCHEMA, answer).isOriginal;
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      // A rolling upgrade needs no operator.
      return error.reason === 'METHOD_UNKNOWN';
    }
  };
  const peers = gossip
    .members()
    .filter(({ state, tags }) => isLive(state) && tags.clusterId === clusterId && tags.nodeId !== nodeId);
  return (await Promise.all(peers.map(({ tags }) => ask(tags.nodeId)))).includes(true);
}
