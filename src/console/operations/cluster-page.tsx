import { type ClusterState, clusterState } from '../api/cluster-monitor';
import { apiPath, write } from '../api/http';
import { useStore } from '../api/store';
import { type Cluster, type Member } from '../api/types';
import { useAccess } from '../api/use-access';
import { counted, formatBytes, formatCount, sentenceCase } from '../format/text';
import { FormDialog, WithDialog } from '../ui/dialog';
import { Card, type Fact, Facts, Page } from '../ui/layout';
import { Loading } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { Badge, CopyButton, Time } from '../ui/values';
import { entriesBehind, healthOf, nodeStatus } from './health';
import { MetricCharts } from './metric-charts';

function nodeColumns(state: ClusterState): Column<Member>[] {
  const report = ({ name }: Member): Cluster | undefined => state.nodes.get(name)?.cluster;
  const status = (member: Member) => {
    const { tone, text } = nodeStatus(state, member);
    return <Badge tone={tone}>{text}</Badge>;
  };
  const snapshot = (member: Member) => {
    const newest = report(member)?.groups[0]?.snapshot;
    return newest ? (
      <>
        <Time micros={newest.time} />
        <small>{formatBytes(newest.bytes)}</small>
      </>
    ) : (
      '–'
    );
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
    { title: 'Status', cell: status },
    { title: 'Version', isOptional: true, cell: (member) => report(member)?.node.version ?? '–' },
    { title: 'Newest snapshot', isOptional: true, cell: snapshot },
    {
      title: 'Entries behind',
      isNumber: true,
      cell: ({ name }) => entriesBehind(state, name)?.toLocaleString('en') ?? '–',
    },
  ];
}

/** Each partition of the ledger and of a stream is a Raft group. */
function Partitions({ state: { nodes } }: { state: ClusterState }) {
  const replicas = [...nodes].flatMap(([name, { cluster, isAnswering }]) =>
    isAnswering ? cluster.groups.map((group) => ({ name, ...group })) : [],
  );
  const rows = [...new Set(replicas.map(({ group }) => group))]
    .sort((a, b) => a - b)
    .map((group) => replicas.filter((replica) => replica.group === group));
  const columns: Column<typeof replicas>[] = [
    { title: 'Raft group', cell: ([first]) => first?.group },
    {
      title: 'Nodes',
      cell: (own) => (
        <span class="labels">
          {own.map(({ name, role }) => (
            <Badge key={name} tone={role === 'leader' ? 'info' : 'neutral'}>
              {name}
              {role === 'leader' && ', leader'}
            </Badge>
          ))}
        </span>
      ),
    },
    { title: 'Term', isNumber: true, isOptional: true, cell: (own) => Math.max(...own.map(({ term }) => term)) },
    {
      title: 'Records',
      isNumber: true,
      cell: (own) => formatCount(Math.max(...own.map((replica) => replica.next_offset))),
    },
  ];
  return <Table label="Partitions" columns={columns} rows={rows} />;
}

function storageFacts({ node, members, projection, archive, disk }: Cluster): Fact[] {
  const backup = `npx ledger-node backup --addr ${members.find(({ name }) => name === node.name)?.rpc_addr ?? 'HOST:PORT'} --to ledger.backup`;
  return [
    [
      'Projection',
      projection.state === 'off'
        ? 'Off'
        : `${sentenceCase(projection.state)}, ${counted(projection.lag_records, 'record')} behind`,
    ],
    [
      'Archive',
      archive.state === 'off'
        ? 'Off'
        : `${sentenceCase(archive.state)}, ${formatCount(Math.round(archive.lag_ms / 1_000))} s behind`,
    ],
    ['Free disk space', disk && formatBytes(disk.free_bytes)],
    [
      'Backup',
      <>
        <code>{backup}</code>
        <CopyButton text={backup} />
      </>,
    ],
  ];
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
  const { tone, text } = healthOf(state);
  return (
    <Page title="Cluster" actions={state.cluster && <Operations cluster={state.cluster} />}>
      <p class="health">
        <span class={`dot ${tone}`} />
        {text}
      </p>
      <Loading of={{ value: state.cluster, error: state.error?.needsToken ? state.error : undefined }}>
        {(cluster) => (
          <>
            <Card title="Nodes">
              <Table label="Nodes" columns={nodeColumns(state)} rows={cluster.members} />
            </Card>
            <MetricCharts />
            <div class="columns">
              <Card title="Partitions">
                <Partitions state={state} />
              </Card>
              <Card title={`Storage of ${cluster.node.name}`}>
                <Facts facts={storageFacts(cluster)} />
              </Card>
            </div>
          </>
        )}
      </Loading>
    </Page>
  );
}
