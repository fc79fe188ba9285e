/**
 * A homogeneous ribbon filter (Dillinger and Walzer, "Ribbon filter: practically smaller than Bloom and Xor", 2021).
 * Each id is an equation over 32 consecutive slots, and each *plane* is a random solution of all equations, with one bit
 * per slot. An absent id satisfies a plane half of the time. Planes are independent, so any number of them is a filter,
 * and a node can load or drop them one by one as its memory allows.
 */

/** The number of planes that are stored. Further ones would hardly reject more ids. */
export const PLANES = 13;
/** With fewer slots, many equations of absent ids follow from the stored ones, and no plane rejects them. */
const SLOTS_PER_ID = 1.22;
const WIDTH = 32;

/** The length of a plane for this many ids, in words of 32 slots. */
export function planeWordsFor(ids: number): number {
  return Math.ceil((ids * SLOTS_PER_ID) / WIDTH) + 2;
}

/** @param position where the id's hash lies in the filter's range of hashes, from 0 to below 1 */
export function firstSlotOf(position: number, planeWords: number): number {
  return Math.floor(position * (planeWords - 2) * WIDTH);
}

/** The slots that an id's equation adds up, as bits that begin with its first slot. */
export function equationOf(first: number, second: number): number {
  return scramble(scramble(first) ^ (second & 0xff_ffff)) | 1;
}

/** Returns 1 if the plane may contain the id, and otherwise 0. */
export function satisfies(plane: Int32Array, slot: number, equation: number): number {
  const word = slot >>> 5;
  const window = ((plane[word] as number) >>> slot) | (((plane[word + 1] as number) << 1) << ~slot);
  return parity(window & equation) ^ 1;
}

export class RibbonBuilder {
  /** For each slot, the equation that begins there after Gaussian elimination, or 0. */
  private readonly equations: Int32Array;

  constructor(private readonly planeWords: number) {
    this.equations = new Int32Array(planeWords * WIDTH);
  }

  add(slot: number, equation: number): void {
    const { equations } = this;
    for (let stored = equations[slot] as number; stored !== 0; stored = equations[slot] as number) {
      equation ^= stored;
      if (equation === 0) return;
      const skipped = 31 - Math.clz32(equation & -equation);
      equation = (equation >>> skipped) | 0;
      slot += skipped;
    }
    equations[slot] = equation;
  }

  /** Fills the planes by back substitution. */
  solve(planes: readonly Int32Array[]): void {
    const windows = new Int32Array(planes.length);
    for (let word = this.planeWords - 1; word >= 0; word--) {
      this.solveWord(word, windows);
      for (let plane = 0; plane < planes.length; plane++) planes[plane]![word] = windows[plane] as number;
    }
  }

  private solveWord(word: number, windows: Int32Array): void {
    for (let slot = (word + 1) * WIDTH - 1; slot >= word * WIDTH; slot--) {
      const equation = this.equations[slot] as number;
      const freeBits = equation === 0 ? scramble(slot) : 0;
      for (let plane = 0; plane < windows.length; plane++) {
        const window = (windows[plane] as number) << 1;
        windows[plane] = window | parity(window & equation) | ((freeBits >>> plane) & 1);
      }
    }
  }
}

function parity(bits: number): number {
  bits ^= bits >>> 1;
  bits ^= bits >>> 2;
  return (Math.imul(bits & 0x1111_1111, 0x1111_1111) >>> 28) & 1;
}

function scramble(bits: number): number {
  bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
  return bits ^ (bits >>> 16);
}
