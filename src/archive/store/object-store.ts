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
   * Lists the names of the objects directly in a folder, in ascending order. Returns at most {@link LIST_PAGE_SIZE}
   * names.
   * @param folder ends with a slash
   * @param after exclusive lower bound for the returned names
   */
  list(folder: string, after: string): Promise<readonly string[]>;
  /** Lists the names of all subfolders. The root folder is the empty string. */
  folders(folder: string): Promise<readonly string[]>;
  /** Deletes an object, if it exists. Nodes never do this. */
  delete(key: string): Promise<void>;
  /** Aborts the requests in flight. */
  close(): void;
}

export const LIST_PAGE_SIZE = 1_000;
