/** The `top` command: shows the state of the cluster and refreshes it periodically. */
import { type Command } from 'commander';
import { type LedgerClient, type ServerStatus } from '../../../client';
import { sleep } from '../../../platform/waiting';
import { durationMs, wholeNumberParser } from '../arguments';
import { memberStatuses } from '../member-statuses';
import { type Cell } from '../output';
import { type Session } from '../session';

/** ANSI sequence that moves the cursor to the top left and clears the screen. */
const CLEAR_SCREEN = '\u001b[H\u001b[J';
const MIN_MS_WITHOUT_UNIT = 100;
const GIBIBYTE = 2 ** 30;

interface TopOptions {
  readonly interval: string;
  readonly count?: number;
}

interface Sample {
  readonly at: number;
  readonly servers: readonly ServerStatus[];
}

export function addTopCommand(program: Command, session: () => Session): void {
  program
    .command('top')
    .description('show a live view of all nodes, until Ctrl-C')
    .option('--interval <duration>', 'time between refreshes', '1s')
    .option('--count <n>', 'exit after this many refreshes', wholeNumberParser('--count', 1, 2 ** 31 - 1))
    .action((options: TopOptions) => runTop(session(), options));
}

async function runTop(session: Session, { interval, count = Infinity }: TopOptions): Promise<void> {
  const { signal, stdout } = session.terminal;
  const intervalMs = durationMs('--interval', interval, MIN_MS_WITHOUT_UNIT);
  const isTerminal = 'isTTY' in stdout && stdout.isTTY === true;
  await session.connected(async (client) => {
    let previous: Sample | undefined;
    for (let refreshes = 0; refreshes < count && !signal.aborted; refreshes++) {
      if (refreshes > 0) await sleep(intervalMs, signal);
      if (signal.aborted) return;
      const currentSample = { at: performance.now(), servers: await fetchStatus(session, client) };
      if (isTerminal && session.output.format === 'table') stdout.write(CLEAR_SCREEN);
      print(session, currentSample, previous);
      previous = currentSample;
    }
  });
}

/**
 * Returns the status of the nodes, or an empty list if none responds, so that the display can report this and keep
 * refreshing.
 */
async function fetchStatus({ output }: Session, client: LedgerClient<'return'>): Promise<readonly ServerStatus[]> {
  return memberStatuses(client, { timeoutMs: 2_000 }, (line) => output.note(line)).catch(() => []);
}

function print({ output }: Session, currentSample: Sample, previous: Sample | undefined): void {
  const { servers } = currentSample;
  const leader = servers.find(({ status }) => status?.groups[0]?.role === 'leader')?.status;
  const unreachableCount = servers.filter(({ status }) => !status).length;
  const json = { leader: leader?.nodeName ?? null, recordsPerSecond: rateOf(currentSample, previous) ?? null, servers };
  if (output.json) return output.document(json);
  output.line(leader ? `${leader.nodeName} leads, ${json.recordsPerSecond ?? '-'} records/s` : 'no leader: no writes');
  if (unreachableCount > 0)
    output.line(
      `${unreachableCount} of ${servers.length} nodes don't answer${quorumWarning(servers.length, unreachableCount)}`,
    );
  const leaderCommitIndex = leader?.groups[0]?.commitIndex ?? 0;
  output.list(
    json,
    ['node', 'role', 'term', 'records', 'entries behind', 'rows behind', 'disk free'],
    servers.map((server) => rowOf(server, leaderCommitIndex)),
  );
}

function quorumWarning(nodes: number, unreachableCount: number): string {
  const reachableCount = nodes - unreachableCount;
  const majority = Math.floor(nodes / 2) + 1;
  if (reachableCount < majority) return '';
  return reachableCount === majority ? '; writes stop if one more fails' : '';
}

function rowOf({ address, status, error }: ServerStatus, leaderCommitIndex: number): Cell[] {
  if (!status) return [address, error.reason.toLowerCase()];
  const [group] = status.groups;
  const freeDiskText = `${(status.diskFreeBytes / GIBIBYTE).toFixed(1)} GiB`;
  return [
    status.nodeName,
    group?.role,
    group?.term,
    group?.nextOffset,
    Math.max(0, leaderCommitIndex - (group?.appliedIndex ?? 0)),
    status.projectionLagRecords,
    `${status.diskStalled ? 'STALLED, ' : ''}${status.diskFull ? 'FULL, ' : ''}${freeDiskText}`,
  ];
}

/** Returns the records per second appended to the ledger log since the previous sample. */
function rateOf(currentSample: Sample, previous: Sample | undefined): number | undefined {
  const newestOffsetOf = ({ servers }: Sample): number =>
    Math.max(-1, ...servers.map(({ status }) => status?.groups[0]?.nextOffset ?? -1));
  if (!previous || newestOffsetOf(previous) < 0 || newestOffsetOf(currentSample) < newestOffsetOf(previous))
    return undefined;
  return Math.round(
    ((newestOffsetOf(currentSample) - newestOffsetOf(previous)) * 1_000) / (currentSample.at - previous.at),
  );
}
