/** Members, leadership, snapshots and backups. */
import { type ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { post } from './api';
import { ErrorAlert, useLoaded } from './loading';
import { type MonitorState } from './samples';
import { type Access, type Cluster, type Member } from './api-types';
import { Size, Table, Time } from './table';

export function ClusterView({ cluster, samples }: { cluster: Cluster; samples: MonitorState['samples'] }) {
  const access = useLoaded<Access>('/api/v1/access');
  const isOperator = access.value?.everywhere.includes('admin') ?? false;
  const [error, setError] = useState<Error>();
  const [statusText, setStatusText] = useState('');
  const change = (question: string, done: string, path: string, body: object) => (): void => {
    if (!confirm(question)) return;
    setStatusText('Working…');
    post(path, body).then(
      () => {
        setError(undefined);
        setStatusText(done);
      },
      (reason: Error) => {
        setError(reason);
        setStatusText('');
      },
    );
  };
  const leadButton = ({ name }: Member): ComponentChildren => (
    <button onClick={change(`Let ${name} lead?`, `${name} leads.`, '/api/v1/cluster/leader', { node: name })}>
      Let {name} lead
    </button>
  );
  const { name } = cluster.node;
  return (
    <>
      <h1>Cluster</h1>
      <ErrorAlert error={error} retry={access.reload} />
      <p role="status">{statusText}</p>
      {access.value && !isOperator && <p>{readOnlyNotice(access.value)}</p>}
      <Members cluster={cluster} action={isOperator ? leadButton : undefined} />
      <Snapshots nodes={samples.findLast(({ nodes }) => nodes.length > 0)?.nodes ?? []} />
      {isOperator && (
        <>
          <p>
            <button
              onClick={change(
                `Let ${name} take a snapshot now? Writes continue meanwhile.`,
                `${name} has taken a snapshot.`,
                '/api/v1/cluster/snapshots',
                {},
              )}
            >
              Take a snapshot on {name}
            </button>
          </p>
          <h2>Backup</h2>
          <p>This command saves everything to a new file, while the cluster runs:</p>
          <p>
            <code>npx ledger-node backup --addr {addressOf(cluster)} --to ledger.backup</code>
          </p>
        </>
      )}
    </>
  );
}

function readOnlyNotice({ subject }: Access): string {
  return `${subject === '' ? 'You' : subject} may view the cluster, but changes require the "admin" permission.`;
}

function addressOf({ node, members }: Cluster): string {
  return members.find(({ name }) => name === node.name)?.rpc_addr ?? 'HOST:PORT';
}

interface MembersProps {
  readonly cluster: Cluster;
  /** Renders the action for a voter that is not the leader. */
  readonly action: ((member: Member) => ComponentChildren) | undefined;
}

function Members({ cluster: { members }, action }: MembersProps) {
  return (
    <Table
      caption="Members"
      head={['Name', 'Role', 'State', 'Address', 'Page', ...(action ? ['Leadership'] : [])]}
      rows={members.map((member) => {
        const canLead = member.suffrage === 'voter' && member.liveness === 'alive' && !member.is_leader;
        return [
          member.name,
          member.is_leader ? 'leads' : member.suffrage,
          member.liveness,
          member.rpc_addr,
          member.page_url && <a href={`${member.page_url}/#/cluster`}>{member.page_url}</a>,
          ...(action ? [canLead ? action(member) : member.is_leader ? 'leads' : undefined] : []),
        ];
      })}
    />
  );
}

function Snapshots({ nodes }: { nodes: readonly Cluster[] }) {
  return (
    <Table
      caption="The newest snapshot of each node that answers"
      head={['Node', 'As of', 'Size#', 'Entries since#']}
      rows={nodes.map(({ node, groups: [first] }) => [
        node.name,
        first?.snapshot && <Time micros={first.snapshot.time} />,
        first?.snapshot && <Size bytes={first.snapshot.bytes} />,
        first && first.applied_index - first.snapshot_index,
      ])}
    />
  );
}
