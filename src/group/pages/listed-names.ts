import { sha256 } from '../../proof/merkle-tree';
import type { Attachment } from '../../raft/snapshot';
import { lastIndexWhere } from '../../log/binary-search';
import { PACKED_NAME_BYTES, PackedNames } from '../../row-store/packed-names';
import type { RunName } from '../../row-store/run-format';
import { attachmentOfEntry, bytesOfEntry, type ListKind, pageFile, type PageName } from './page-format';

export interface List extends PageName, Required<Attachment> {}

/** The names of all runs or of all tree pages, and the lists on the disk that contain the older ones. */
export class ListedNames {
  readonly lists: List[] = [];
  /** The number of names in the lists. */
  private listedCount = 0;

  constructor(
    readonly kind: ListKind,
    readonly names = new PackedNames(),
  ) {}

  get unlistedCount(): number {
    return this.names.length - this.listedCount;
  }

  /** The end of the range that the lists cover. */
  get listedEnd(): number {
    return this.listedCount === 0 ? 0 : this.names.endAt(this.listedCount - 1);
  }

  /** What the header of a snapshot has: the lists, and the files that are not in a list yet. */
  attachments(): Attachment[] {
    return [
      ...this.lists.map(({ name, bytes, listedBytes }) => ({ name, bytes, listedBytes })),
      ...Array.from(this.names.values(this.listedCount), (entry) => attachmentOfEntry(this.kind, entry)),
    ];
  }

  /** Makes the list of the next `length` names. Pass it to `addList` once it is durable. */
  nextList(length: number): { readonly list: List; readonly content: Buffer } {
    const { kind, names, listedCount: from } = this;
    const content = names.slice(from, from + length);
    const first = names.firstAt(from);
    const name = { kind, first, count: names.endAt(from + length - 1) - first, hash: sha256(content).toString('hex') };
    let listedBytes = 0;
    for (let number = from; number < from + length; number++) listedBytes += bytesOfEntry(kind, names.at(number));
    return { list: { ...name, name: pageFile(name), bytes: content.length, listedBytes }, content };
  }

  addList(list: List): void {
    this.lists.push(list);
    this.listedCount += list.bytes / PACKED_NAME_BYTES;
  }

  /** Returns the content of a list, or undefined if it is not one of these lists. */
  contentOf({ kind, first, hash }: PageName): Buffer | undefined {
    const list = this.lists[lastIndexWhere(this.lists, (other) => other.first <= first)];
    if (list?.kind !== kind || list.hash !== hash) return undefined;
    const from = this.names.find(first);
    return this.names.slice(from, from + list.bytes / PACKED_NAME_BYTES);
  }
}

/** Makes the content of a list from the names of the files that are on the disk. The caller verifies the result. */
export function listOfFiles({ first, count }: PageName, entries: readonly RunName[]): Buffer {
  const inRange = entries.filter((entry) => entry.first >= first && entry.first + entry.count <= first + count);
  const byFirst = new Map(inRange.map((entry) => [entry.first, entry]));
  const names = new PackedNames();
  for (let entry = byFirst.get(first); entry; entry = byFirst.get(entry.first + entry.count)) names.push(entry);
  return names.slice(0, names.length);
}
