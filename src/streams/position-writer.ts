import { type CommitPositionsCommand, type DeleteConsumerCommand, encodeCommand } from '../ledger/codecs/command-codec';
import { type UpdateConsumerCommand } from '../ledger/commands/commands';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../ledger/records/outcome-row';
import { type ResultCode } from '../ledger/commands/result-codes';
import { encodeValues, RecordType } from '../log/chunk';
import { type CoreStatus, EntryKind } from '../raft/core';
import { ReplicaError } from '../raft/replica/errors';
import { type Replica } from '../raft/replica/replica';

interface PositionWriterOptions {
  /**
   * The local replica of group 0. Writes are never forwarded to another node, because a later leader may have assigned
   * the same epochs to other members.
   */
  readonly replica: Pick<Replica, 'submit' | 'leaderId'> & { status(): Pick<CoreStatus, 'term'> };
  /** Runs `task` once after `ms` milliseconds. */
  readonly after: (ms: number, task: () => void) => void;
}

interface PendingWrite {
  readonly command: CommitPositionsCommand | UpdateConsumerCommand | DeleteConsumerCommand;
  readonly term: number;
  readonly resolve: (result: ResultCode) => void;
  readonly reject: (error: unknown) => void;
}

/** Positions that arrive within this window are written in one batch. */
const BATCH_WINDOW_MS = 100;
const MAX_COMMANDS = 1_000;
const DEADLINE_MS = 2_000;

/** Writes the positions of all consumers to the log of group 0, in batches. */
export class PositionWriter {
  private waitingWrites: PendingWrite[] = [];

  constructor(private readonly options: PositionWriterOptions) {}

  /**
   * Resolves when the command is committed and applied on this node. Rejects with ReplicaError.
   * @param term the term in which this node assigned the partitions. The write is rejected in a later term, because
   * another leader may have reassigned the partitions.
   */
  write(command: PendingWrite['command'], term: number): Promise<ResultCode> {
    return new Promise((resolve, reject) => {
      this.waitingWrites.push({ command, term, resolve, reject });
      if (this.waitingWrites.length === 1) this.options.after(BATCH_WINDOW_MS, () => this.flush());
      if (this.waitingWrites.length >= MAX_COMMANDS) this.flush();
    });
  }

  private flush(): void {
    const { replica } = this.options;
    const currentTerm = replica.status().term;
    const writes = this.waitingWrites.filter(({ term }) => term === currentTerm);
    const staleWrites = this.waitingWrites.filter(({ term }) => term !== currentTerm);
    this.waitingWrites = [];
    for (const { reject } of staleWrites) {
      reject(new ReplicaError('NOT_LEADER', 'Another node may have led group 0 meanwhile.', replica.leaderId));
    }
    if (writes.length === 0) return;
    const chunk = encodeValues(
      RecordType.Ledger,
      writes.map(({ command }) => encodeCommand(command)),
    );
    replica.submit(EntryKind.system, chunk, writes.length, DEADLINE_MS).then(
      ({ outcomes }) => {
        for (const [i, { resolve }] of writes.entries()) {
          resolve(decodeOutcomeRow(outcomes, i * OUTCOME_ROW_BYTES).result);
        }
      },
      (error: unknown) => {
        for (const { reject } of writes) reject(error);
      },
    );
  }
}
