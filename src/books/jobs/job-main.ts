/** Entry point of the process that `Job` starts. Its arguments are the kind of job and its temporary folder. */
import { rmSync } from 'node:fs';
import { inspect } from 'node:util';
import { NodeError } from '../../errors/node-error';
import { exitWithNode } from '../../projection/orphan-watch';
import { CONTROL_PIPE_FD, type JobCall, type JobReply, type Jobs } from './job-protocol';

const ORPHAN_GRACE_MS = 3_000;
const [kind, folder] = process.argv.slice(2) as [keyof Jobs, string];
const job: Promise<object> =
  kind === 'journal'
    ? import('../journal/journal-writer.js').then(({ JournalWriter }) => new JournalWriter())
    : import('../reconciliation/reconciler.js').then(({ Reconciler }) => new Reconciler(folder));

async function answer({ method, argument }: JobCall): Promise<JobReply> {
  try {
    const methods = (await job) as Record<string, (argument: unknown) => unknown>;
    return { value: await methods[method]!(argument) };
  } catch (error) {
    if (!(error instanceof NodeError)) return { failure: inspect(error) };
    return { refusal: { reason: error.reason, field: error.field ?? '', message: error.message } };
  }
}

exitWithNode({ controlPipe: CONTROL_PIPE_FD, graceMs: ORPHAN_GRACE_MS, folder });
process.on('message', (call: JobCall) => void answer(call).then((reply) => process.connected && process.send?.(reply)));
// Normally the node removes the folder. This handler covers the case in which the node was killed.
process.on('disconnect', () => {
  rmSync(folder, { recursive: true, force: true });
  process.exit();
});
