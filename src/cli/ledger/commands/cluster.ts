/** The `members`, `status`, `leader transfer`, `member add`, `member remove` and `snapshot` commands. */
import { Argument, type Command } from 'commander';
import { type GroupStatus, LedgerError, type PartitionReplicas } from '../../../client';
import { type MemberStatus, memberStatuses, orError } from '../member-statuses';
import { type Cell } from '../output';
import { type Session } from '../session';
import { CommandRefusedError } from '../terminal';

export function addClusterCommands(program: Command, session: () => Session): void {
  program
    .command('members')
    .description('list the members of the cluster')
    .action(() => printMembers(session()));
  program
    .command('status')
    .description('show the state of every node; exits with 1 if a partition is down')
    .option('--state-hash', 'also show a hash of the whole state', false)
    .option('--groups', 'show all Raft groups, not only the first group of the ledger', false)
    .action((options: StatusOptions) => status(session(), options));
  program
    .command('leader')
    .description('manage leadership')
    .command('transfer')
    .description('transfer leadership to another node')
    .argument('[node]', 'name of a voter (default: the cluster chooses)')
    .action((node?: string) => transferLeadership(session(), node ?? ''));
  const member = program.command('member').description('add and remove members');
  member
    .command('add')
    .description('allow a removed node to rejoin, or promote a learner to voter')
    .argument('<node>', 'node name')
    .action((node: string) => changeMember(session(), 'added', node));
  member
    .command('remove')
    .description('remove a member from the cluster; its process then exits')
    .argument('<node>', 'node name')
    .action((node: string) => changeMember(session(), 'removed', node));
  const partition = program.command('partition').description('show and change where the partitions of the ledger are');
  partition
    .command('list')
    .description('list the partitions of the ledger with their nodes')
    .action(() => listPartitions(session()));
  partition
    .command('replicas')
    .description('keep each partition on three nodes or on all; the partitions move in the background')
    .addArgument(new Argument('<count>', 'nodes for each partition').choices(['3', 'all']))
    .action((count: string) => setReplicas(session(), count === 'all' ? 'all' : 3));
  program
    .command('snapshot')
    .description('take a snapshot of every ledger partition on one node now')
    .argument('[node]', 'node name or address (default: the first address in --addr)')
    .action((node?: string) => runSnapshot(session(), node ?? ''));
}

async function changeMember(session: Session, action: 'added' | 'removed', node: string): Promise<void> {
  await session.withClient((client) => (action === 'added' ? client.addMember(node) : client.removeMember(node)));
  session.output.record({ [action]: node }, [[action, node]]);
}

async function listPartitions(session: Session): Promise<void> {
  const list = await session.withClient((client) => client.partitions());
  session.output.list(
    list,
    ['partition', 'leader', 'nodes', 'moving'],
    list.partitions.map(({ partition, leader, nodes, moving }) => [
      partition,
      leader,
      nodes.join(', '),
      moving ? 'yes' : '',
    ]),
  );
}

async function setReplicas(session: Session, replicas: PartitionReplicas): Promise<void> {
  await session.withClient((client) => client.setPartitionReplicas(replicas));
  session.output.record({ replicas }, [['nodes for each partition', replicas]]);
}

async function runSnapshot(session: Session, node: string): Promise<void> {
  const index = await session.whileWaiting('taking a snapshot', (client) => client.takeSnapshot(node));
  session.output.record({ index }, [['snapshot at entry', index]]);
}

async function printMembers(session: Session): Promise<void> {
  const list = await session.withClient((client) => client.members());
  const hasZones = list.some(({ zone }) => zone !== undefined);
  session.output.list(
    { members: list },
    ['node', 'leads', 'suffrage', 'liveness', 'rpc', 'gossip', 'id', ...(hasZones ? ['zone'] : [])],
    list.map((member) => [
      member.name,
      member.isLeader ? 'yes' : '',
      member.suffrage,
      member.liveness,
      member.rpcAddress,
      member.gossipAddress,
      member.nodeId,
      ...(hasZones ? [member.zone ?? ''] : []),
    ]),
  );
}

interface StatusOptions {
  readonly stateHash: boolean;
  readonly groups: boolean;
}

async function status(session: Session, options: StatusOptions): Promise<void> {
  const { stateHash, groups } = options;
  const warn = (line: string): void => session.output.note(line);
  const [servers, health] = await session.whileWaiting('querying all nodes', (client) =>
    Promise.all([memberStatuses(client, { stateHash }, warn), orError(client.health())]),
  );
  const json = servers.map((server) =>
    server.status
      ? { address: server.address, ...server.status }
      : {
          address: server.address,
          nodeName: server.name,
          error: { reason: server.error.reason, message: server.error.message },
        },
  );
  const leadingColumns = [
    'node',
    'address',
    ...(groups ? ['group'] : []),
    'role',
    'term',
    'leader',
    'commit',
    'applied',
    'log from',
    'snapshot',
    'next offset',
    'rules',
  ];
  const hasArchive = servers.some(({ status }) => status !== undefined && status.archive !== 'off');
  const trailingColumns = [
    'projection',
    ...(hasArchive ? ['archive'] : []),
    'disk free',
    ...(stateHash ? ['state hash'] : []),
  ];
  session.output.list(
    { servers: json },
    [...leadingColumns, ...trailingColumns],
    servers.flatMap((server) => statusRows(server, options, hasArchive)),
  );
  if (health instanceof LedgerError) return warn(`The partitions were not checked: ${health.message}`);
  const outage = health.problems.find(({ check }) => check === 'quorum');
  if (outage) throw new CommandRefusedError('unhealthy', `${outage.message} ${outage.advice}`);
}

function statusRows(server: MemberStatus, options: StatusOptions, hasArchive: boolean): Cell[][] {
  const { stateHash } = options;
  if (!server.status) return [[server.name ?? '-', server.address, server.error.reason.toLowerCase()]];
  const { nodeName, groups, projection, projectionLagRecords, diskFull, diskStalled, diskFreeBytes } = server.status;
  const { archive, archiveLagMs } = server.status;
  const archiveText = archiveLagMs >= 1_000 ? `${Math.floor(archiveLagMs / 1_000)} s behind, ${archive}` : archive;
  const shownGroups = options.groups ? groups : groups.slice(0, 1);
  return shownGroups.map((group) => [
    nodeName,
    server.address,
    ...(options.groups ? [group.group] : []),
    group.role,
    group.term,
    group.leader,
    group.commitIndex,
    group.appliedIndex,
    group.firstIndex,
    group.snapshotIndex,
    group.nextOffset,
    rulesText(group),
    projectionLagRecords > 0 ? `${projection}, ${projectionLagRecords} behind` : projection,
    ...(hasArchive ? [archiveText] : []),
    `${diskStalled ? 'STALLED, ' : ''}${diskFull ? 'FULL, ' : ''}${formatMebibytes(diskFreeBytes)}`,
    ...(stateHash ? [group.stateHash] : []),
  ]);
}

function rulesText({ rulesVersion, rulesKnown, maxRulesVersion = rulesKnown }: GroupStatus): string {
  const text = `${rulesVersion} of ${rulesKnown}`;
  if (maxRulesVersion >= rulesKnown) return text;
  return `${text}, ${rulesVersion > maxRulesVersion ? 'too late to hold' : 'held'} at ${maxRulesVersion}`;
}

function formatMebibytes(bytes: number): string {
  return `${Math.floor(bytes / (1 << 20))} MiB`;
}

async function transferLeadership(session: Session, node: string): Promise<void> {
  const leader = await session.whileWaiting('transferring leadership', (client) => client.transferLeadership(node));
  session.output.record({ leader }, [['leader', leader]]);
}
