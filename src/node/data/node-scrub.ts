import { join } from 'node:path';
import type { DamagedFile } from '../../log/repair/file-repairs';
import type { EventLog, Scheduler } from '../../platform/environment';
import { type FileSystem, listIfExists } from '../../platform/files';
import { auditLevel } from '../../raft/stable';
import { KEY_FILE, type NodeKey, restoreNodeKey } from './node-key';

interface NodeScrubOptions {
  readonly data: { readonly files: FileSystem; readonly path: string };
  readonly key: NodeKey;
  /** A write to a full disk leaves an incomplete record, which is no damage. */
  readonly isDiskFull: () => boolean;
  readonly events: EventLog;
}

const INTERVAL_MS = 60_000;

/** Checks the small files that belong to no group: the signing key, and the database of votes and identity. */
export class NodeScrub {
  /** The database is in use, so it is repaired only at the next start. */
  damagedFiles: readonly DamagedFile[] = [];
  private lastFindings: readonly DamagedFile[] = [];
  private running: Promise<void> | undefined;

  constructor(private readonly options: NodeScrubOptions) {}

  /** Returns a function that stops the checks. */
  start(scheduler: Pick<Scheduler, 'every'>): () => Promise<void> {
    const cancel = scheduler.every(INTERVAL_MS, () => {
      if (this.options.isDiskFull()) return;
      this.running ??= this.check()
        .catch((error: unknown) =>
          this.options.events.warn({ err: error }, "the scrub could not check the node's own files"),
        )
        .finally(() => (this.running = undefined));
    });
    return async () => {
      cancel();
      await this.running;
    };
  }

  private async check(): Promise<void> {
    const { data, key, events } = this.options;
    const findings = await auditOpenDatabase(data.files, join(data.path, 'stable'));
    // A file that is being written looks damaged for a moment, so only a finding that repeats counts.
    const confirmed = findings.filter((finding) => includes(this.lastFindings, finding));
    for (const finding of confirmed) {
      if (!includes(this.damagedFiles, finding))
        events.error({ ...finding }, 'the database for votes and identity is damaged; restart this node');
    }
    [this.lastFindings, this.damagedFiles] = [findings, confirmed];
    if (await restoreNodeKey(data.files, data.path, key))
      events.error(
        { file: join(data.path, KEY_FILE) },
        'the key file was damaged or missing, and has been written again',
      );
  }
}

async function auditOpenDatabase(files: FileSystem, directory: string): Promise<DamagedFile[]> {
  const names = await listIfExists(files, directory);
  const problems = await auditLevel(files, directory);
  const findings = problems.map(({ file, position, description }) => ({
    file,
    problem: `The damage begins at byte ${position}. ${description}`,
  }));
  const isComplete = names.includes('CURRENT') && names.some((name) => name.endsWith('.log'));
  return isComplete ? findings : [...findings, { file: directory, problem: 'A file of the database is missing.' }];
}

function includes(findings: readonly DamagedFile[], { file, problem }: DamagedFile): boolean {
  return findings.some((other) => other.file === file && other.problem === problem);
}
