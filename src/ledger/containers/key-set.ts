import { compare128, word } from '../codecs/words';

const KEY_WORDS = 4;
/** How far from the expected position a key is sought without the index. */
const NEARBY_WORDS = 4 * KEY_WORDS;
const NO_KEYS = new Uint32Array(0);

export type KeyHash = (words: Uint32Array, at: number) => number;

/** A set of keys of four words each. A batch of new requests asks for them nearly in order, and then needs no index. */
export class KeySet {
  private words = NO_KEYS;
  private usedWords = 0;
  /** The position of the key that is expected next. */
  private expected = 0;
  /** A hash table with the position after each key. It is built on demand. */
  private slots = NO_KEYS;
  /** The number of slots in use, less 1; 0 if the table has not been built. */
  private mask = 0;

  constructor(private readonly hashOf: KeyHash) {}

  clear(): void {
    this.usedWords = this.expected = this.mask = 0;
  }

  addAll(keys: Uint32Array): void {
    const end = this.usedWords + keys.length;
    if (end > this.words.length) {
      const grown = new Uint32Array(2 * end);
      grown.set(this.words);
      this.words = grown;
    }
    this.words.set(keys, this.usedWords);
    this.usedWords = end;
    this.mask = 0;
  }

  has(hash: number, key: Uint32Array, at: number): boolean {
    const { expected, words } = this;
    const end = Math.min(this.usedWords, expected + NEARBY_WORDS);
    for (let next = expected; next < end; next += KEY_WORDS) {
      if (compare128(words, next, key, at) !== 0) continue;
      this.expected = next + KEY_WORDS;
      return true;
    }
    for (let earlier = Math.max(0, expected - NEARBY_WORDS); earlier < expected; earlier += KEY_WORDS)
      if (compare128(words, earlier, key, at) === 0) return true;
    if (this.mask === 0) this.buildIndex();
    return this.slots[this.slotOf(hash, key, at)] !== 0;
  }

  /** Returns the slot that has the key, or the empty slot where it belongs. */
  private slotOf(hash: number, key: Uint32Array, at: number): number {
    for (let slot = hash & this.mask; ; slot = (slot + 1) & this.mask) {
      const end = word(this.slots, slot);
      if (end === 0 || compare128(this.words, end - KEY_WORDS, key, at) === 0) return slot;
    }
  }

  private buildIndex(): void {
    const { words, usedWords } = this;
    const size = 2 ** Math.ceil(Math.log2(2 * (usedWords / KEY_WORDS + 1)));
    if (this.slots.length < size) this.slots = new Uint32Array(size);
    else this.slots.fill(0, 0, size);
    this.mask = size - 1;
    for (let at = 0; at < usedWords; at += KEY_WORDS)
      this.slots[this.slotOf(this.hashOf(words, at), words, at)] = at + KEY_WORDS;
  }
}
