/**
 * A page is a small, immutable attachment that keeps a part of the history out of the snapshots. Its name,
 * `<first>-<count>-<hash>.<kind>`, identifies its content, so the file has neither a header nor a checksum.
 *
 *     kind   range   content                                        hash
 *     tree   blocks  the 32-byte root of each block of the log tree  the root of their subtree
 *     runs   rows    the names of consecutive runs; see PackedNames  SHA-256 of the content
 *     trees  blocks  the names of consecutive tree pages, likewise   SHA-256 of the content
 *
 * The last two kinds are called lists. A new format needs a new kind.
 */
import { HASH_BYTES, MerkleTree, sha256 } from '../../proof/merkle-tree';
import type { Attachment } from '../../raft/snapshot';
import { PACKED_NAME_BYTES, PackedNames } from '../../row-store/packed-names';
import { runBytes, runFile, type RunName } from '../../row-store/run-format';

/** Name of the folder that holds a group's pages. */
export const PAGES_DIRECTORY = 'pages';
/** A page fits into one call between peers. */
export const MAX_PAGE_BYTES = 1 << 20;

export type ListKind = 'runs' | 'trees';

export interface PageName {
  readonly kind: ListKind | 'tree';
  readonly first: number;
  readonly count: number;
  /** 64 hexadecimal digits. */
  readonly hash: string;
}

const FILE_NAME_PATTERN = /^(0|[1-9][0-9]{0,14})-([1-9][0-9]{0,14})-([0-9a-f]{64})\.(tree|runs|trees)$/;

export function pageFile({ kind, first, count, hash }: PageName): string {
  return `${first}-${count}-${hash}.${kind}`;
}

/** Returns undefined if the file is not a page. */
export function parsePageFile(file: string): PageName | undefined {
  const [, first, count, hash, kind] = FILE_NAME_PATTERN.exec(file) ?? [];
  if (hash === undefined) return undefined;
  return { kind: kind as PageName['kind'], first: Number(first), count: Number(count), hash };
}

export function isPageContent({ kind, count, hash }: PageName, content: Buffer): boolean {
  if (kind !== 'tree') return content.length % PACKED_NAME_BYTES === 0 && sha256(content).toString('hex') === hash;
  return content.length === count * HASH_BYTES && MerkleTree.rootOfPage(content).toString('hex') === hash;
}

/** Converts between the name of a tree page and its entry in a list. */
export function treePageOf({ first, count, chain }: RunName): PageName {
  return { kind: 'tree', first, count, hash: chain };
}

export function entryOfTreePage({ first, count, hash }: PageName): RunName {
  return { first, count, chain: hash, extras: 0 };
}

/** Returns the length of the file that an entry of a list names. */
export function bytesOfEntry(kind: ListKind, entry: Pick<RunName, 'count' | 'extras'>): number {
  return kind === 'runs' ? runBytes(entry) : entry.count * HASH_BYTES;
}

export function attachmentOfEntry(kind: ListKind, entry: RunName): Attachment {
  return { name: kind === 'runs' ? runFile(entry) : pageFile(treePageOf(entry)), bytes: bytesOfEntry(kind, entry) };
}

/** Returns the attachments that a list names, or undefined if the content is not that of the list. */
export function decodeList(file: string, content: Buffer): Attachment[] | undefined {
  const name = parsePageFile(file);
  if (!name || name.kind === 'tree' || !isPageContent(name, content)) return undefined;
  const { kind } = name;
  const entries = new PackedNames();
  entries.pushPacked(content);
  return Array.from(entries.values(), (entry) => attachmentOfEntry(kind, entry));
}
