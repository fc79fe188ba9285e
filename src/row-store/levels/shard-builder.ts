import { invariant } from '../../ledger/invariant';
import type { IdHashes } from '../id-hashes';
import { bytesOf, ENTRY_WORDS, type LevelLayout, PAGE_HEADER_WORDS, positionInShard, shardOf } from './level-format';
import { equationOf, firstSlotOf, PLANES, RibbonBuilder, satisfies } from './ribbon-filter';
import { addToParity } from './shard-file';

const SPARE_PAGES = 8;

/** Builds the file of one shard in memory. Entries may be added in any order, and those of other shards are ignored. */
export class ShardBuilder {
  private words: Uint32Array;
  /** The number of entries in each page. Counting in the pages would cost a second cache miss for each entry. */
  private counts: Uint16Array;
  private readonly bits: number;

  constructor(
    private readonly layout: LevelLayout,
    private readonly shard: number,
  ) {
    this.bits = layout.name.bits;
    this.counts = new Uint16Array(layout.homePages + SPARE_PAGES);
    this.words = new Uint32Array(this.counts.length * layout.pageWords);
  }

  /** Adds the ids of consecutive rows. */
  addRows({ count, first, second }: Pick<IdHashes, 'count' | 'first' | 'second'>, firstRow: number): void {
    const offset = firstRow - this.layout.name.first;
    for (let id = 0; id < count; id++) {
      const hash = first[id] as number;
      if (shardOf(hash, this.bits) === this.shard) this.add(hash, second[id] as number, offset + id);
    }
  }

  /** Adds the entries in a page of the level that begins with `firstRow`. */
  addPage(page: Uint32Array, firstRow: number): void {
    const offset = firstRow - this.layout.name.first;
    const end = PAGE_HEADER_WORDS + ENTRY_WORDS * (page[1] as number);
    for (let at = PAGE_HEADER_WORDS; at < end; at += ENTRY_WORDS) {
      const hash = (page[at] as number) | 0;
      if (shardOf(hash, this.bits) === this.shard)
        this.add(hash, (page[at + 1] as number) >>> 8, offset + relativeRowAt(page, at));
    }
  }

  /** Returns the parts of the file. */
  finish(): Buffer[] {
    const { layout, shard, counts } = this;
    const { pageWords, planeWords } = layout;
    let pages = Math.max(layout.homePages, counts.findLastIndex((count) => count > 0) + 1);
    if (counts[pages - 1] === layout.pageEntries) pages += 1;
    const ribbon = new RibbonBuilder(planeWords);
    const parity = new Uint32Array(layout.parityPages * pageWords);
    for (let number = 0; number < pages; number++) {
      const page = this.words.subarray(number * pageWords, (number + 1) * pageWords);
      page[1] = counts[number] as number;
      page[0] = layout.pageChecksum(page, shard, number);
      addToParity(parity, layout, page, number);
      this.addToFilter(ribbon, page);
    }
    const filter = new Int32Array(layout.parityPosition / 4);
    const planes = Array.from({ length: PLANES }, (_, i) =>
      filter.subarray(i * (planeWords + 1), (i + 1) * (planeWords + 1)),
    );
    ribbon.solve(planes);
    for (const [number, plane] of planes.entries()) plane[planeWords] = layout.planeChecksum(plane, shard, number);
    for (let number = 0; number < pages; number++) if (counts[number] !== 0) this.assertInFilter(planes, number);
    return [filter, parity, this.words.subarray(0, pages * pageWords)].map(bytesOf);
  }

  private add(first: number, second: number, row: number): void {
    const { homePages, pageEntries, pageWords } = this.layout;
    const page = Math.floor(positionInShard(first, second, this.bits) * homePages);
    const count = this.counts[page] as number;
    const middle = (second << 8) | (row / 0x1_0000_0000);
    if (count === pageEntries) return this.overflow(page, Uint32Array.of(first, middle, row));
    const at = page * pageWords + PAGE_HEADER_WORDS + ENTRY_WORDS * count;
    this.words[at] = first;
    this.words[at + 1] = middle;
    this.words[at + 2] = row;
    this.counts[page] = count + 1;
  }

  /**
   * A full page keeps its smallest entries. Each page thus has the same entries however the shard was built, and a
   * lookup that reads one page before a repair and the next one after it misses nothing.
   */
  private overflow(page: number, entry: Uint32Array): void {
    const { pageEntries, pageWords } = this.layout;
    for (; this.counts[page] === pageEntries; page++) {
      const { words } = this;
      const first = page * pageWords + PAGE_HEADER_WORDS;
      let largest = first;
      for (let at = first; at < first + ENTRY_WORDS * pageEntries; at += ENTRY_WORDS)
        if (isAbove(words, at, words, largest)) largest = at;
      if (!isAbove(words, largest, entry, 0)) continue;
      const displaced = words.slice(largest, largest + ENTRY_WORDS);
      words.set(entry, largest);
      entry = displaced;
    }
    if (page + 2 >= this.counts.length) this.grow();
    this.words.set(entry, page * pageWords + PAGE_HEADER_WORDS + ENTRY_WORDS * this.counts[page]!++);
  }

  private grow(): void {
    const { counts, words, layout } = this;
    this.counts = new Uint16Array(2 * counts.length - layout.homePages);
    this.counts.set(counts);
    this.words = new Uint32Array(this.counts.length * layout.pageWords);
    this.words.set(words);
  }

  private addToFilter(ribbon: RibbonBuilder, page: Uint32Array): void {
    const end = PAGE_HEADER_WORDS + ENTRY_WORDS * (page[1] as number);
    for (let at = PAGE_HEADER_WORDS; at < end; at += ENTRY_WORDS) {
      const first = (page[at] as number) | 0;
      const second = (page[at + 1] as number) >>> 8;
      const slot = firstSlotOf(positionInShard(first, second, this.bits), this.layout.planeWords);
      ribbon.add(slot, equationOf(first, second));
    }
  }

  private assertInFilter(planes: readonly Int32Array[], page: number): void {
    const at = page * this.layout.pageWords + PAGE_HEADER_WORDS;
    const [first, second] = [(this.words[at] as number) | 0, (this.words[at + 1] as number) >>> 8];
    const slot = firstSlotOf(positionInShard(first, second, this.bits), this.layout.planeWords);
    const isAccepted = planes.every((plane) => satisfies(plane, slot, equationOf(first, second)) === 1);
    invariant(isAccepted, 'The filter of a shard must accept the ids of its pages.');
  }
}

/** The row of the entry at `at`, relative to the first row of its level. */
export function relativeRowAt(page: Uint32Array, at: number): number {
  return ((page[at + 1] as number) & 0xff) * 0x1_0000_0000 + (page[at + 2] as number);
}

function isAbove(words: Uint32Array, at: number, others: Uint32Array, otherAt: number): boolean {
  let i = 0;
  while (i < ENTRY_WORDS - 1 && words[at + i] === others[otherAt + i]) i++;
  return (words[at + i] as number) > (others[otherAt + i] as number);
}
