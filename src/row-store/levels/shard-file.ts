import type { ReadableFile } from '../../platform/files';
import { IdFileDamageError, undefinedIfDamaged } from '../run-format';
import { bytesOf, type LevelLayout } from './level-format';
import { PLANES } from './ribbon-filter';

const PAGES_PER_READ = 256;

/** The words of a page are valid only during the call. */
export type OnPage = (page: Uint32Array, number: number) => void;

/** Reads one shard of a level, and checks all that it reads. The methods throw or reject with IdFileDamageError. */
export class ShardFile {
  constructor(
    readonly layout: LevelLayout,
    readonly shard: number,
    readonly file: ReadableFile,
  ) {}

  async readPlane(number: number): Promise<Int32Array> {
    const { layout, file } = this;
    const plane = new Int32Array(layout.planeWords + 1);
    const position = number * layout.planeBytes;
    await file.read(bytesOf(plane), position);
    if (plane[layout.planeWords] === layout.planeChecksum(plane, this.shard, number)) return plane;
    throw new IdFileDamageError(file.path, position, 'the checksum of its filter does not match');
  }

  /** Reads all pages that can have entries of the home pages `first` to `last`. */
  async readPages(first: number, last: number, onPage: OnPage): Promise<void> {
    const { layout } = this;
    const { pageWords } = layout;
    const words = new Uint32Array(Math.min(PAGES_PER_READ, last + 1 - first) * pageWords);
    for (let number = first; ;) {
      const bytes = await this.file.read(bytesOf(words), layout.pagePosition(number));
      for (let at = 0; at < words.length; at += pageWords, number++) {
        const page = words.subarray(at, at + pageWords);
        this.check(page, number, bytes - 4 * at);
        onPage(page, number);
        if (number >= last && !this.isFull(page)) return;
      }
    }
  }

  /** Reads all pages, and computes a damaged one from the parity and the other pages. */
  async salvagePages(onPage: OnPage): Promise<void> {
    for (let number = 0; ; number++) {
      const page = (await this.readPage(number).catch(undefinedIfDamaged)) ?? (await this.recoverPage(number));
      onPage(page, number);
      if (number >= this.layout.homePages - 1 && !this.isFull(page)) return;
    }
  }

  /** Checks the whole file. */
  async verify(onPage?: OnPage): Promise<void> {
    const { layout, file } = this;
    for (let plane = 0; plane < PLANES; plane++) await this.readPlane(plane);
    const parity = new Uint32Array(layout.parityPages * layout.pageWords);
    await file.read(bytesOf(parity), layout.parityPosition);
    await this.readPages(0, layout.homePages - 1, (page, number) => {
      addToParity(parity, layout, page, number);
      onPage?.(page, number);
    });
    if (parity.some((word) => word !== 0))
      throw new IdFileDamageError(file.path, layout.parityPosition, 'its parity does not match');
  }

  /** @param bytesRead how many bytes the file had from the page's position on */
  check(page: Uint32Array, number: number, bytesRead: number): void {
    if (bytesRead >= page.byteLength && page[0] === this.layout.pageChecksum(page, this.shard, number)) return;
    const position = this.layout.pagePosition(number);
    throw new IdFileDamageError(this.file.path, position, 'the checksum of a page does not match');
  }

  isFull(page: Uint32Array): boolean {
    return page[1] === this.layout.pageEntries;
  }

  private async readPage(number: number): Promise<Uint32Array> {
    const page = new Uint32Array(this.layout.pageWords);
    this.check(page, number, await this.file.read(bytesOf(page), this.layout.pagePosition(number)));
    return page;
  }

  private async recoverPage(number: number): Promise<Uint32Array> {
    const { homePages, pageWords, parityPages, parityPosition } = this.layout;
    const page = new Uint32Array(pageWords);
    const stripe = number % parityPages;
    await this.file.read(bytesOf(page), parityPosition + stripe * page.byteLength);
    for (let other = stripe; other < homePages; other += parityPages)
      if (other !== number) xorInto(page, 0, await this.readPage(other));
    this.check(page, number, page.byteLength);
    return page;
  }
}

export function addToParity(parity: Uint32Array, layout: LevelLayout, page: Uint32Array, number: number): void {
  if (number < layout.homePages) xorInto(parity, (number % layout.parityPages) * layout.pageWords, page);
}

function xorInto(target: Uint32Array, at: number, page: Uint32Array): void {
  for (let i = 0; i < page.length; i++) target[at + i]! ^= page[i] as number;
}
