import { messageOf } from '../../platform/error-text';
import { DamagedDatabaseError, DatabaseBrokenError } from '../database';
import { claimPreparedSchema } from '../schema/prepared-schema';
import { type PartitionLogs, type ProjectionStatus } from '../source';
import { EmbeddedDatabase, type OpenOptions } from './embedded-database';
import { EmbeddedFolder, OtherFormatError } from './embedded-folder';
import { type StatementSupervisor } from './embedded-statement';

const FETCH_BYTES = 1024 * 1024;
/** A failed start leaks files and memory, so only a new process tries a damaged folder again, after this time. */
const DAMAGE_RETRY_MS = 300_000;
const DAMAGE_ADVICE =
  'Start a node that has the whole log, or give this one the archive. Otherwise stop this node, and replace the ' +
  'folder with that of another stopped node or of a restored backup';

interface Node extends PartitionLogs, StatementSupervisor {
  saveRows: () => Promise<boolean>;
  updateStatus(partition: number, status: ProjectionStatus): void;
}

/** Opens the embedded Postgres for a node, and replaces a damaged one only if the log can fill a new one. */
export class EmbeddedOpener {
  private damage: { readonly error: DamagedDatabaseError; readonly foundAt: number } | undefined;

  constructor(
    private readonly dir: string,
    private readonly partitions: number,
    private readonly node: Node,
    private readonly signal: AbortSignal,
    private readonly options: Pick<OpenOptions, 'isTemporary' | 'newVersion'> = {},
  ) {}

  /** Recovers the database after a crash, and closes it. Returns whether it did, after which the process should restart. */
  async makeClean(): Promise<boolean> {
    if (!EmbeddedFolder.hasData(this.dir) || (await EmbeddedFolder.isClean(this.dir))) return false;
    try {
      const database = await this.openUnlessDamaged();
      if (!database) return false;
      await database.close();
    } catch (error) {
      // `open` meets this error again, and the projectors report it as the reason for their pause.
      if (error instanceof OtherFormatError) return false;
      throw error;
    }
    if (await EmbeddedFolder.isClean(this.dir)) return true;
    throw new DatabaseBrokenError('The embedded Postgres could not be closed. Check that the disk has room.');
  }

  /** Must not be called while a projector fetches batches. */
  async open(): Promise<EmbeddedDatabase> {
    const database = (await this.openUnlessDamaged()) ?? (await this.replaceDamaged());
    try {
      await claimPreparedSchema(database, this.partitions);
    } catch (error) {
      await database.close();
      throw error;
    }
    this.node.saveRows = () => database.saveRows();
    return database;
  }

  private async openUnlessDamaged(): Promise<EmbeddedDatabase | undefined> {
    try {
      return this.damage ? undefined : await this.openFolder();
    } catch (error) {
      if (!(error instanceof DamagedDatabaseError)) throw error;
      this.damage = { error, foundAt: performance.now() };
      return undefined;
    }
  }

  private async replaceDamaged(): Promise<EmbeddedDatabase> {
    const { error, foundAt } = this.damage!;
    try {
      await this.readWholeLog(`${error.message}. It will be set aside and rebuilt if the log has every entry`);
    } catch (cause) {
      const reason = messageOf(cause).replace(/\.$/, '');
      const message = `${error.message}. It is kept, because the log cannot rebuild it (${reason}). ${DAMAGE_ADVICE}`;
      throw new (performance.now() - foundAt < DAMAGE_RETRY_MS ? Error : DatabaseBrokenError)(message, { cause });
    }
    await EmbeddedFolder.setAside(this.dir);
    this.damage = undefined;
    return this.openFolder();
  }

  private openFolder(): Promise<EmbeddedDatabase> {
    return EmbeddedDatabase.open(this.dir, this.node, this.options);
  }

  /** Rejects unless this node, its peers and the archive together have every entry. An archive can have gaps. */
  private async readWholeLog(why: string): Promise<void> {
    const fetch = async (partition: number, index: number, maxBytes: number): Promise<[count: number, end: number]> => {
      this.signal.throwIfAborted();
      const { batches, commitIndex } = await this.node.fetch(index, maxBytes, partition, true);
      if (batches.length === 0) throw new Error(`entry ${index} of partition ${partition} is not applied yet`);
      return [batches.length, commitIndex];
    };
    const ends: number[] = [];
    for (let partition = 0; partition < this.partitions; partition++) ends.push((await fetch(partition, 1, 1))[1]);
    // With this position, retention keeps the log.
    const status = { state: 'paused', why, checkpointIndex: 0, checkpointOffset: -1, rowsPerSecond: 0 } as const;
    for (const partition of ends.keys()) this.node.updateStatus(partition, status);
    for (const [partition, end] of ends.entries())
      for (let index = 1; index <= end;) index += (await fetch(partition, index, FETCH_BYTES))[0];
  }
}
