import { BlockChecksums } from './block-checksums';
import { type CacheSection, RunCache } from './run-cache';
import { IdFileDamageError, runFile, type RunName } from './run-format';
import type { RunFolder } from './run-writer';

/**
 * For each open folder, the checksums that have no file, by the name of their run. They are not evicted, because finding
 * them again takes reading the whole run. A node soon records them, unless its disk is full. Offline tools never do.
 */
const unrecordedIn = new WeakMap<RunFolder, Map<string, BlockChecksums>>();

/** Provides the block checksums of one run: from memory, from their file, or by verifying the whole run. */
export class KnownChecksums {
  private readonly cache: CacheSection<BlockChecksums>;
  private readonly unrecorded: Map<string, BlockChecksums>;
  private loading: Promise<BlockChecksums> | undefined;
  /** Why the whole run could not be verified. Until `forgetFailure`, reads need not repeat the attempt. */
  private failure: IdFileDamageError | undefined;

  constructor(
    private readonly folder: RunFolder,
    private readonly name: RunName,
  ) {
    this.cache = RunCache.of(folder.files).section();
    this.unrecorded = unrecordedIn.getOrInsert(folder, new Map<string, BlockChecksums>());
  }

  get inMemory(): BlockChecksums | undefined {
    return this.cache.get(0) ?? (this.unrecorded.size > 0 ? this.unrecorded.get(runFile(this.name)) : undefined);
  }

  load(verify: () => Promise<BlockChecksums>): Promise<BlockChecksums> {
    const load = async (): Promise<BlockChecksums> => {
      const stored = await BlockChecksums.read(this.folder, this.name);
      if (stored) return this.keepRecorded(stored);
      if (this.failure) throw this.failure;
      return this.keepUnrecorded(await verify());
    };
    const loading: Promise<BlockChecksums> = (this.loading ??= load()
      .catch((error: unknown) => {
        if (this.loading === loading && error instanceof IdFileDamageError) this.failure = error;
        throw error;
      })
      .finally(() => {
        if (this.loading === loading) this.loading = undefined;
      }));
    return loading;
  }

  loadSync(verify: () => BlockChecksums): BlockChecksums {
    const known = this.inMemory;
    if (known) return known;
    const stored = BlockChecksums.readSync(this.folder, this.name);
    if (stored) return this.keepRecorded(stored);
    if (this.failure) throw this.failure;
    try {
      return this.keepUnrecorded(verify());
    } catch (error) {
      if (error instanceof IdFileDamageError) this.failure = error;
      throw error;
    }
  }

  /** Takes the checksums that a verification has found, without writing their file. */
  async adopt(found: BlockChecksums): Promise<void> {
    if (!(await BlockChecksums.read(this.folder, this.name))) this.keepUnrecorded(found);
  }

  async record(found: BlockChecksums): Promise<void> {
    if (await found.save(this.folder, this.name)) this.keepRecorded(found);
  }

  forgetFailure(): void {
    this.failure = this.loading = undefined;
  }

  private keepRecorded(checksums: BlockChecksums): BlockChecksums {
    this.unrecorded.delete(runFile(this.name));
    this.cache.set(0, checksums);
    return checksums;
  }

  private keepUnrecorded(checksums: BlockChecksums): BlockChecksums {
    this.unrecorded.set(runFile(this.name), checksums);
    return checksums;
  }
}
