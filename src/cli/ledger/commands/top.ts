/** The `top` command: shows the state of the cluster and refreshes it periodically. */
import { setTimeout as pause } from 'node:timers/promises';
import { type Command } from 'commander';
import { type LedgerClient, type ServerStatus } from '../../../client';
import { durationMs, wholeNumber } from '../arguments';
import { type Cell } from '../output';
import { type Session } from '../session';

/** ANSI sequence that moves the cursor to the top left and clears the screen. */
const CLEAR = '\u001b[H\u001b[J';
const LEAST_INTERVAL_MS = 100;
const GIBIBYTE = 2 ** 30;

interface TopOptions {
  readonly interval: string;
  readonly count?: number;
}

interface Sight {
  readonly at: number;
  readonly servers: readonly ServerStatus[];
}

export function addTopCommand(program: Command, session: () => Session): void {
  program
    .command('top')
    .description('show a live view of all nodes, until Ctrl-C')
    .option('--interval <duration>', 'time between refreshes', '1s')
    .option('--count <n>', 'exit after this many refreshes', wholeNumber('--count', 1, 2 ** 31 - 1))
    .action((options: TopOptions) => top(session(), options));
}

async function top(session: Session, { interval, count = Infinity }: TopOptions): Promise<void> {
  const { signal, stdout } = session.terminal;
  const intervalMs = durationMs('--interval', interval, LEAST_INTERVAL_MS);
  const isScreen = 'isTTY' in stdout && stdout.isTTY === true;
  await session.connected(async (client) => {
    let before: Sight | undefined;
    for (let looks = 0; looks < count && !signal.aborted; looks++) {
      if (looks > 0) await pause(intervalMs, undefined, { signal }).catch(() => undefined);
      if (signal.aborted) return;
      const now = { at: performance.now(), servers: await look(client) };
      if (isScreen && session.output.format === 'table') stdout.write(CLEAR);
      print(session, now, before);
      before = now;
    }
  });
}

/** Returns an empty list if no node responds, so that the display reports this and keeps refreshing. */
async function look(client: LedgerClient): Promise<readonly ServerStatus[]> {
  return client.status({ timeoutMs: 2_000 }).catch(() => []);
}

function print({ output }: Session, now: Sight, before: Sight | undefined): void {
  const { servers } = now;
  const leader = servers.find(({ status }) => status?.groups[0]?.role === 'leader')?.status;
  const silent = servers.filter(({ status }) => !status).length;
  const json = { leader: leader?.nodeName ?? null, recordsPerSecond: rateOf(now, before) ?? null, servers };
  if (output.json) return output.document(json);
  output.line(leader ? `${leader.nodeName} leads, ${json.recordsPerSecond ?? '-'} records/s` : 'no leader: no writes');
  if (silent > 0) output.line(`${silent} of ${servers.length} nodes don't answer${warningOf(servers.length, silent)}`);
  const committed = leader?.groups[0]?.commitIndex ?? 0;
  output.list(
    json,
    ['node', 'role', 'term', 'records', 'entries behind', 'rows behind', 'disk free'],
    servers.map((server) => rowOf(server, committed)),
  );
}

function warningOf(nodes: number, silent: number): string {
  const left = nodes - silent;
  const majority = Math.floor(nodes / 2) + 1;
  if (left < majority) return '';
  return left === majority ? '; writes stop if one more fails' : '';
}

function rowOf({ address, status, error }: ServerStatus, committed: number): Cell[] {
  if (!status) return [address, error.reason.toLowerCase()];
  const [group] = status.groups;
  const free = `${(status.diskFreeBytes / GIBIBYTE).toFixed(1)} GiB`;
  return [
    ...[status.nodeName, group?.role, group?.term, group?.nextOffset],
    ...[Math.max(0, committed - (group?.appliedIndex ?? 0)), status.projectionLagRecords],
    status.diskFull ? `FULL, ${free}` : free,
  ];
}

/** Returns the records per second appended to the ledger log since the previous sample. */
function rateOf(now: Sight, before: Sight | undefined): number | undefined {
  const newest = ({ servers }: Sight): number =>
    Math.max(-1, ...servers.map(({ status }) => status?.groups[0]?.nextOffset ?? -1));
  if (!before || newest(before) < 0 || newest(now) < newest(before)) return undefined;
  return Math.round(((newest(now) - newest(before)) * 1_000) / (now.at - before.at));
}
