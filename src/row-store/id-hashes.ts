import { hashWords } from '../ledger/containers/hash-index';
import { word, swapBytes } from '../ledger/codecs/words';

const ID_WORDS = 4;
/** The seed that makes the second hash of an id independent of the first. */
const SECOND_SEED = 0x9e3779b9;

/** The hashes of a batch of ids, calculated once for all filters. */
export class IdHashes {
  first = new Int32Array(0);
  second = new Int32Array(0);
  /** The first six bytes of each id as a number. In a UUIDv7 this is the time in milliseconds. */
  times = new Float64Array(0);
  /** 1 for each id that looks like a UUIDv7 from before the year 2109, and otherwise 0. */
  isUuidV7 = new Uint8Array(0);
  minPrefix = Infinity;
  maxPrefix = -Infinity;
  count = 0;

  constructor(
    capacity: number,
    private readonly seed: number,
  ) {
    this.reset(capacity);
  }

  /** Clears all hashes and ensures capacity for `capacity` ids. */
  reset(capacity: number): this {
    this.count = 0;
    this.minPrefix = Infinity;
    this.maxPrefix = -Infinity;
    if (capacity <= this.first.length) return this;
    this.first = new Int32Array(capacity);
    this.second = new Int32Array(capacity);
    this.times = new Float64Array(capacity);
    this.isUuidV7 = new Uint8Array(capacity);
    return this;
  }

  /** Adds the id whose four words begin at `at`. */
  add(words: Uint32Array, at: number): void {
    const i = this.count++;
    const a = word(words, at);
    const b = word(words, at + 1);
    const c = word(words, at + 2);
    const d = word(words, at + 3);
    this.first[i] = hashWords(a, b, c, d, this.seed);
    this.second[i] = hashWords(a, b, c, d, this.seed ^ SECOND_SEED);
    const time = swapBytes(a) * 0x1_0000 + (swapBytes(b) >>> 16);
    this.times[i] = time;
    // The first six bits of the time, the version and the variant; see RFC 9562, 5.7.
    this.isUuidV7[i] = Number(((a & 0xfc) | ((b & 0xf0_0000) ^ 0x70_0000) | ((c & 0xc0) ^ 0x80)) === 0);
    if (time < this.minPrefix) this.minPrefix = time;
    if (time > this.maxPrefix) this.maxPrefix = time;
  }

  addAll(words: Uint32Array): this {
    for (let at = 0; at < words.length; at += ID_WORDS) this.add(words, at);
    return this;
  }
}
