/** The `health` command. */
import { type Command } from 'commander';
import { HEALTH_CHECKS } from '../../../service/cluster/health';
import { printable } from '../../../text/printable';
import { type Session } from '../session';
import { CommandRefusedError } from '../terminal';

const CHECK_COLUMN_WIDTH = 14;

export function addHealthCommand(program: Command, session: () => Session): void {
  program
    .command('health')
    .description('check the cluster and say what to do about each problem; exits with 1 if there is one')
    .action(() => printHealth(session()));
}

function auditText(passedAt: number | undefined): string {
  if (passedAt === undefined) return 'none has passed since the answering node started';
  return `ok, last passed at ${new Date(passedAt / 1_000).toISOString()}`;
}

async function printHealth(session: Session): Promise<void> {
  const { output } = session;
  const health = await session.whileWaiting('checking all nodes', (client) => client.health());
  const { problems, warnings } = health;
  const line = (check: string, text: string): void => output.line(printable(check.padEnd(CHECK_COLUMN_WIDTH) + text));
  if (output.format === 'table') {
    for (const check of new Set([...HEALTH_CHECKS, ...problems.map((problem) => problem.check)])) {
      const found = problems.filter((problem) => problem.check === check);
      if (found.length === 0) line(check, check === 'audit' ? auditText(health.auditPassedAt) : 'ok');
      for (const { cause, node, message, advice } of found) {
        line(check, `${cause}${node === '' ? '' : ` on ${node}`}: ${message}`);
        line('', advice);
      }
      for (const { cause, message, advice } of warnings.filter((warning) => warning.check === check)) {
        line('', `warning ${cause}: ${message}`);
        line('', advice);
      }
    }
  } else {
    const columns = ['check', 'cause', 'node', 'message', 'advice'] as const;
    output.list(
      health,
      columns,
      problems.map((problem) => columns.map((column) => problem[column])),
    );
  }
  const count = problems.length === 1 ? 'a problem' : `${problems.length} problems`;
  if (!health.healthy) throw new CommandRefusedError('unhealthy', `The cluster has ${count}.`);
}
