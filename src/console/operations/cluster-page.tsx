import { type ClusterState, clusterState } from '../api/cluster-monitor';
import { apiPath, write } from '../api/http';
import { useStore } from '../api/store';
import { type Cluster, type Member } from '../api/types';
import { useAccess } from '../api/use-access';
import { sentenceCase } from '../format/text';
import { FormDialog, WithDialog } from '../ui/dialog';
import { Card, Page } from '../ui/layout';
import { Loading } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { Badge, CopyButton } from '../ui/values';
import { entriesBehind, nodeStatus, useHealth } from './health';
import { MetricCharts } from './metric-charts';
import { PartitionTable } from './partition-table';
import { StorageTable } from './storage-table';

function rulesText(report: Cluster | undefined): string {
  const group = report?.groups[0];
  if (!group) return '–';
  const { rules_version: version, rules_known: known } = group;
  const limit = group.max_rules_version ?? known;
  if (limit >= known) return version < known ? `${version}, knows ${known}` : String(version);
  return `${version}, ${version > limit ? 'too late to hold' : 'held'} at ${limit}`;
}

function nodeColumns(state: ClusterState): Column<Member>[] {
  const reportOf = ({ name }: Member): Cluster | undefined => state.nodes.get(name)?.cluster;
  const renderStatus = (member: Member) => {
    const { tone, text } = nodeStatus(state, member);
    return <Badge tone={tone}>{text}</Badge>;
  };
  return [
    {
      title: 'Node',
      cell: ({ name, page_url: url, rpc_addr: address }) => (
        <>
          {url === null ? name : <a href={`${url}/#/cluster`}>{name}</a>}
          <small>{address}</small>
        </>
      ),
    },
    {
      title: 'Role',
      isOptional: true,
      cell: ({ is_leader: isLeader, suffrage }) =>
        isLeader ? 'Leader' : suffrage === 'none' ? 'Not a member' : sentenceCase(suffrage),
    },
    { title: 'Status', cell: renderStatus },
    { title: 'Version', isOptional: true, cell: (member) => reportOf(member)?.node.version ?? '–' },
    { title: 'Rules', isOptional: true, cell: (member) => rulesText(reportOf(member)) },
    { title: 'Partitions', isNumber: true, isOptional: true, cell: (member) => reportOf(member)?.groups.length ?? '–' },
    {
      title: 'Entries behind',
      isNumber: true,
      cell: ({ name }) => entriesBehind(state, name)?.toLocaleString('en') ?? '–',
    },
  ];
}

function Backup({ cluster: { node, members } }: { cluster: Cluster }) {
  const address = members.find(({ name }) => name === node.name)?.rpc_addr ?? 'HOST:PORT';
  const command = `npx ledger-node backup --addr ${address} --to ledger.backup`;
  return (
    <p class="muted">
      To take a backup, run <code>{command}</code>
      <CopyButton text={command} />
    </p>
  );
}

function Operations({ cluster: { members, node } }: { cluster: Cluster }) {
  const candidates = members.filter(
    ({ suffrage, liveness, is_leader: isLeader }) => suffrage === 'voter' && liveness === 'alive' && !isLeader,
  );
  if (!useAccess()?.everywhere.includes('admin')) return null;
  return (
    <>
      <WithDialog label="Take a snapshot">
        {(close) => (
          <FormDialog
            title={`Take a snapshot on ${node.name}?`}
            action="Take it"
            close={close}
            submit={() => write(apiPath(['cluster', 'snapshots']), {}).then(close)}
          >
            <p>Writes continue meanwhile.</p>
          </FormDialog>
        )}
      </WithDialog>
      {members.length > 1 && (
        <WithDialog label="Change the leader">
          {(close) => (
            <FormDialog
              title="Change the leader"
              action="Transfer leadership"
              close={close}
              submit={(values) => write(apiPath(['cluster', 'leader']), values).then(close)}
            >
              <label class="field">
                New leader
                <select name="node" required>
                  {candidates.map(({ name }) => (
                    <option key={name}>{name}</option>
                  ))}
                </select>
              </label>
            </FormDialog>
          )}
        </WithDialog>
      )}
    </>
  );
}

export function ClusterPage() {
  const state = useStore(clusterState);
  const { tone, text, problems } = useHealth(state);
  return (
    <Page title="Cluster" actions={state.cluster && <Operations cluster={state.cluster} />}>
      <p class="health">
        <span class={`dot ${tone}`} />
        {text}
      </p>
      <Loading of={{ value: state.cluster, error: state.error?.needsToken ? state.error : undefined }}>
        {(cluster) => (
          <>
            {problems.length > 0 && (
              <Card title="Problems">
                <ul class="problems">
                  {problems.map(({ node, message, advice }) => (
                    <li>
                      {node && <strong>{node}: </strong>}
                      {message}
                      <br />
                      {advice}
                    </li>
                  ))}
                </ul>
              </Card>
            )}
            <Card title="Nodes">
              <Table label="Nodes" columns={nodeColumns(state)} rows={cluster.members} />
            </Card>
            <MetricCharts />
            <Card title="Partitions of the ledger">
              <PartitionTable state={state} />
            </Card>
            <Card title="Archive and storage">
              <StorageTable state={state} />
            </Card>
            <Backup cluster={cluster} />
          </>
        )}
      </Loading>
    </Page>
  );
}
