/** Notices, shown on every page, about cluster events since the console was opened. */
import { ErrorAlert } from './loading';
import { HOME, useCurrentNode } from './node';
import { type Sample, type MonitorState } from './samples';
import { type Cluster } from './api-types';

/** How long the notice about a leader change is shown, in seconds. */
const NOTICE_SECONDS = 60;

export function Notices({ samples, error }: MonitorState) {
  const node = useCurrentNode();
  const clusters = samples.filter((sample): sample is Sample & { cluster: Cluster } => sample.cluster !== undefined);
  const now = clusters.at(-1)?.cluster;
  return (
    <>
      {/* No retry is needed, because the next poll uses the new access token. */}
      <ErrorAlert error={error} retry={() => undefined} />
      {!error && node !== HOME && (
        <p role="alert" class="warning">
          {clusters[0]?.cluster.node.name} does not answer any more. {now?.node.name} answers this page until it is
          back; to change something, open <a href={`${node}/${location.hash}`}>the page of {now?.node.name}</a>.
        </p>
      )}
      <p role="status">{leaderChangeText(clusters)}</p>
    </>
  );
}

/** Describes the latest leader change, or returns an empty string if there was none recently. */
function leaderChangeText(samples: readonly (Sample & { readonly cluster: Cluster })[]): string {
  const last = samples.at(-1);
  const at = samples.findLastIndex(({ cluster }, i) => i > 0 && cluster.leader !== samples[i - 1]?.cluster.leader);
  if (!last || at < 0 || last.time - samples[at]!.time > NOTICE_SECONDS) return '';
  const before = samples.slice(0, at).findLast(({ cluster }) => cluster.leader !== null)?.cluster.leader;
  const time = new Date(samples[at]!.time * 1_000).toLocaleTimeString();
  const { leader } = last.cluster;
  if (leader === null) return `${before ?? 'The leader'} stopped leading at ${time}, and there is no new leader yet.`;
  return before === undefined || before === leader ? '' : `${leader} leads since ${time}, instead of ${before}.`;
}
