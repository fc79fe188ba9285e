/** Notices about the cluster, which are shown on every page. */
import { clusterState } from '../api/cluster-monitor';
import { HOME_NODE_URL, nodeUrl } from '../api/node';
import { useStore } from '../api/store';
import { formatTime } from '../format/time';
import { Notice } from '../ui/states';

/** How long the notice about a leader change is shown. */
const NOTICE_MS = 60_000;

export function Notices() {
  const { cluster, error, homeName, leader } = useStore(clusterState);
  const url = useStore(nodeUrl);
  // No notice is needed for a missing access token, because the page itself asks for the token.
  if (error) return error.needsToken ? null : <Notice tone="bad">{error.message} The page may be out of date.</Notice>;
  return (
    <>
      {url !== HOME_NODE_URL && (
        <Notice tone="warning">
          {homeName} does not answer any more. This page reads from {cluster?.node.name} until it is back. To make
          changes, open <a href={`${url}/${location.hash}`}>the console of {cluster?.node.name}</a>.
        </Notice>
      )}
      {cluster?.leader === null && <Notice tone="bad">The cluster has no leader, so nothing can be written.</Notice>}
      {leader?.before !== undefined && Date.now() - leader.since < NOTICE_MS && (
        <Notice tone="info">
          {leader.name} took over from {leader.before} as the leader on {formatTime(leader.since, true)}.
        </Notice>
      )}
    </>
  );
}
