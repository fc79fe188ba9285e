import { LIST_PAGE_SIZE, type ObjectStore } from '../../src/archive/store/object-store';

/** Keeps objects in memory, and counts listings. */
export class MemoryStore implements ObjectStore {
  readonly objects = new Map<string, Buffer>();
  listings = 0;

  async put(key: string, parts: readonly Buffer[]): Promise<void> {
    this.objects.set(key, Buffer.concat(parts));
  }

  async get(key: string): Promise<Buffer | undefined> {
    return this.objects.get(key);
  }

  async list(folder: string, after: string, limit = LIST_PAGE_SIZE): Promise<string[]> {
    this.listings += 1;
    const keys = [...this.objects.keys()].filter((key) => key.startsWith(folder) && key > folder + after);
    return keys
      .sort()
      .slice(0, limit)
      .map((key) => key.slice(folder.length));
  }

  async folders(folder: string): Promise<string[]> {
    const paths = [...this.objects.keys()]
      .filter((key) => key.startsWith(folder))
      .map((key) => key.slice(folder.length));
    return [...new Set(paths.flatMap((path) => /^([^/]+)\//.exec(path)?.[1] ?? []))].sort();
  }

  async delete(key: string): Promise<void> {
    this.objects.delete(key);
  }

  close(): void {}
}

/** A store that the archive treats as a folder. */
export class MemoryFolder extends MemoryStore {
  scan(folder: string, after: string): Promise<string[]> {
    return this.list(folder, after, Infinity);
  }
}
