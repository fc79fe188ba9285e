/** A flat store of small objects whose keys are paths. All methods reject with ArchiveUnavailableError. */
export interface ObjectStore {
  /**
   * Stores an object atomically and durably, replacing any object with the same key. The caller may reuse `parts`
   * afterwards.
   */
  put(key: string, parts: readonly Buffer[]): Promise<void>;
  /** Reads an object. Resolves to undefined if there is no such object. */
  get(key: string): Promise<Buffer | undefined>;
  /**
   * Lists the names of the objects directly in a folder, in ascending order. Returns at most `limit` names, which is
   * {@link LIST_PAGE_SIZE} by default.
   * @param folder ends with a slash
   * @param after exclusive lower bound for the returned names
   */
  list(folder: string, after: string, limit?: number): Promise<readonly string[]>;
  /** Like `list`, without a limit. A store has this method if each of its listings must read the whole folder. */
  scan?(folder: string, after: string): Promise<Iterable<string>>;
  /** Lists the names of all subfolders. The root folder is the empty string. */
  folders(folder: string): Promise<readonly string[]>;
  /** Deletes an object, if it exists. Nodes never do this in a bucket. */
  delete(key: string): Promise<void>;
  /** Aborts the requests in flight. */
  close(): void;
}

export const LIST_PAGE_SIZE = 1_000;
