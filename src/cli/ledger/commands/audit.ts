/** The `audit` command. */
import { type Command } from 'commander';
import { type AuditProgress, type AuditResult } from '../../../client';
import { printable } from '../../../text/printable';
import { type Session } from '../session';
import { CommandRefusedError } from '../terminal';

export function addAuditCommand(program: Command, session: () => Session): void {
  program
    .command('audit')
    .description(
      'check on every node that the books balance; exits with 1 on a difference, or if a part was not checked',
    )
    .action(() => runAudit(session()));
}

async function runAudit(session: Session): Promise<void> {
  const running = new Map<string, AuditProgress>();
  const onProgress = (progress: AuditProgress): void => {
    if (progress.done) running.delete(progress.node);
    else running.set(progress.node, progress);
    const [shown] = running.values();
    if (shown) session.progress.showText(printable(`${shown.node} is checking ${shown.step}: ${shown.percent} %`));
  };
  const result = await session.connected((client) => client.audit({ onProgress, signal: session.terminal.signal }));
  if (session.output.format === 'table') printText(session, result);
  else session.output.document(result);
  const { differences, passed } = result;
  const count = differences.length === 1 ? 'a difference' : `${differences.length} differences`;
  if (differences.length > 0) throw new CommandRefusedError('audit_failed', `The audit has found ${count}.`);
  if (!passed) throw new CommandRefusedError('audit_incomplete', 'The audit found no difference, but is incomplete.');
}

function printText({ output }: Session, { passed, nodes, differences, unchecked }: AuditResult): void {
  const line = (text: string): void => output.line(printable(text));
  if (passed) line(`The audit has passed on ${nodes.join(', ')}.`);
  for (const { cause, nodes: finders, message, requests, advice } of differences) {
    line(`${cause} on ${finders.join(', ')}: ${message}`);
    if (requests.length > 0) line(`  Requests: ${requests.join(', ')}`);
    line(`  ${advice}`);
  }
  for (const { node, message } of unchecked) line(`${node} has not checked ${message}`);
}
