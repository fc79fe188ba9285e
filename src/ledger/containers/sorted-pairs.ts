/** An insertion moves half a block on average. */
const BLOCK_PAIRS = 128;

interface Block {
  /** Each key is followed by its value. */
  readonly numbers: Float64Array;
  pairs: number;
}

/** An ordered set of pairs of safe integers, which is kept as a list of sorted blocks. No block is empty. */
export class SortedPairs {
  private readonly blocks: Block[] = [];

  /** The pair must not be in the set. */
  add(key: number, value: number): void {
    const number = this.blockOf(key, value);
    const block = (this.blocks[number] ??= newBlock());
    const at = 2 * positionIn(block, key, value);
    block.numbers.copyWithin(at + 2, at, 2 * block.pairs++);
    block.numbers[at] = key;
    block.numbers[at + 1] = value;
    if (block.pairs < BLOCK_PAIRS) return;
    const upper = newBlock();
    upper.numbers.set(block.numbers.subarray(BLOCK_PAIRS));
    upper.pairs = block.pairs = BLOCK_PAIRS / 2;
    this.blocks.splice(number + 1, 0, upper);
  }

  /** Does nothing if the pair is not in the set. */
  delete(key: number, value: number): void {
    const number = this.blockOf(key, value);
    const block = this.blocks[number];
    if (block === undefined) return;
    const position = positionIn(block, key, value);
    if (position === block.pairs || compare(block, position, key, value) !== 0) return;
    block.numbers.copyWithin(2 * position, 2 * position + 2, 2 * block.pairs--);
    if (block.pairs === 0) this.blocks.splice(number, 1);
    else this.mergeWithNext(number);
    if (number > 0) this.mergeWithNext(number - 1);
  }

  /** Returns up to `limit` values of a key that are above `after`, in ascending order. */
  valuesOf(key: number, after: number, limit: number): number[] {
    const values: number[] = [];
    for (let number = this.blockOf(key, after + 1); number < this.blocks.length; number++) {
      const block = this.blocks[number] as Block;
      for (let i = positionIn(block, key, after + 1); i < block.pairs; i++) {
        if (block.numbers[2 * i] !== key || values.length === limit) return values;
        values.push(block.numbers[2 * i + 1] as number);
      }
    }
    return values;
  }

  /** Keeps the blocks at least a quarter full on average. */
  private mergeWithNext(number: number): void {
    if (number + 1 >= this.blocks.length) return;
    const block = this.blocks[number] as Block;
    const next = this.blocks[number + 1] as Block;
    if (block.pairs + next.pairs > BLOCK_PAIRS / 2) return;
    block.numbers.set(next.numbers.subarray(0, 2 * next.pairs), 2 * block.pairs);
    block.pairs += next.pairs;
    this.blocks.splice(number + 1, 1);
  }

  /** Returns the last block that does not begin after the pair, or 0. */
  private blockOf(key: number, value: number): number {
    let low = 0;
    for (let high = this.blocks.length - 1; low < high;) {
      const middle = (low + high + 1) >>> 1;
      if (compare(this.blocks[middle] as Block, 0, key, value) <= 0) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

function newBlock(): Block {
  return { numbers: new Float64Array(2 * BLOCK_PAIRS), pairs: 0 };
}

/** Counts the pairs of a block that come before the given one. */
function positionIn(block: Block, key: number, value: number): number {
  let low = 0;
  for (let high = block.pairs; low < high;) {
    const middle = (low + high) >>> 1;
    if (compare(block, middle, key, value) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The result is a small integer, because a difference could need memory of its own. */
function compare({ numbers }: Block, position: number, key: number, value: number): number {
  const storedKey = numbers[2 * position] as number;
  if (storedKey !== key) return storedKey < key ? -1 : 1;
  const storedValue = numbers[2 * position + 1] as number;
  return storedValue === value ? 0 : storedValue < value ? -1 : 1;
}
