import { type ArchivedLog } from './archived-log';
import { type LogObjectName } from './log-object';
import { LIST_PAGE_SIZE } from './store/object-store';

/** Readers may be at different places in the history. */
const MAX_CURSORS = 4;
/** In a folder, a cursor holds all later names, so an unused one is not kept for long. */
const IDLE_MS = 60_000;

/** A position that grows with each object, and that the object's name has. */
type Measure = 'lastIndex' | 'nextOffset';

/** A listing that is continued as its reader advances. */
class Cursor {
  /** The current page. It begins with the last name of the previous page. */
  names: readonly LogObjectName[];
  private readonly rest: AsyncIterator<LogObjectName, void>;
  private turning: Promise<void> | undefined;

  constructor(log: ArchivedLog, first: LogObjectName) {
    this.names = [first];
    this.rest = log.objects(first.lastIndex + 1);
  }

  /** Whether the position is on this page, or probably on the next one. */
  isNear(measure: Measure, position: number): boolean {
    const first = this.names[0]![measure];
    const last = this.names.at(-1)![measure];
    return first < position && position <= last + 1 + (last - first);
  }

  /** Returns the names from the first one that reaches the position, or none if this cursor cannot tell. */
  async namesFrom(measure: Measure, position: number): Promise<readonly LogObjectName[]> {
    if (position > this.names.at(-1)![measure])
      await (this.turning ??= this.turnPage().finally(() => (this.turning = undefined)));
    const at = this.names.findIndex((name) => name[measure] >= position);
    return at > 0 ? this.names.slice(at) : [];
  }

  private async turnPage(): Promise<void> {
    const names = this.names.slice(-1);
    while (names.length <= LIST_PAGE_SIZE) {
      const next = await this.rest.next();
      if (next.done) break;
      names.push(next.value);
    }
    this.names = names;
  }
}

/** Finds log objects for readers that go forwards, without a listing for each. All methods reject with ArchiveError. */
export class LogCursors {
  /** The cursor that was used last comes first. */
  private cursors: readonly Cursor[] = [];
  private idleTimer: NodeJS.Timeout | undefined;

  constructor(private readonly log: ArchivedLog) {}

  /** Returns the object that has the entry at `index`, and those that are known to follow it. */
  async fromIndex(index: number): Promise<readonly [LogObjectName, ...LogObjectName[]]> {
    const [listed, ...following] = await this.listedFrom('lastIndex', index);
    if (listed && listed.firstIndex <= index) return [listed, ...following];
    const name = await this.log.objectWith(index);
    this.use(new Cursor(this.log, name));
    return [name];
  }

  /** Returns the first object that ends after the record at `offset`. */
  async withOffset(offset: number, lastIndex: number): Promise<LogObjectName | undefined> {
    const [listed] = await this.listedFrom('nextOffset', offset + 1);
    if (listed) return listed;
    const name = await this.log.firstObject(lastIndex, ({ nextOffset }) => nextOffset > offset);
    if (name) this.use(new Cursor(this.log, name));
    return name;
  }

  /** Call this if a name was of no use, because a repair may store the entries under another one. */
  forget(): void {
    this.cursors = [];
  }

  private async listedFrom(measure: Measure, position: number): Promise<readonly LogObjectName[]> {
    const cursor = this.cursors.find((candidate) => candidate.isNear(measure, position));
    if (!cursor) return [];
    this.use(cursor);
    return cursor.namesFrom(measure, position);
  }

  private use(cursor: Cursor): void {
    this.cursors = [cursor, ...this.cursors.filter((other) => other !== cursor)].slice(0, MAX_CURSORS);
    clearTimeout(this.idleTimer);
    this.idleTimer = setTimeout(() => this.forget(), IDLE_MS).unref();
  }
}
