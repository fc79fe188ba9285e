import { ResultCode } from '../commands/result-codes';
import { type AttributeKey, TRANSFER_ATTRIBUTES } from '../commands/transfer-attributes';

/** The position of each attribute in TRANSFER_ATTRIBUTES. */
export const ATTRIBUTE_INDEX = Object.fromEntries(TRANSFER_ATTRIBUTES.map(({ key }, i) => [key, i])) as Readonly<
  Record<AttributeKey, number>
>;

/**
 * The attribute values of a decoded or stored transfer, indexed by position in TRANSFER_ATTRIBUTES. Instances are
 * reused. Most transfers have no attributes, and handling those transfers costs almost nothing.
 */
export class AttributeValues {
  private readonly values = new Float64Array(TRANSFER_ATTRIBUTES.length);
  /** True if the transfer has no attributes, in which case all values are 0. */
  isEmpty = true;

  clear(): void {
    if (this.isEmpty) return;
    this.values.fill(0);
    this.isEmpty = true;
  }

  /** Returns 0 if the attribute is absent. */
  at(index: number): number {
    return this.values[index] as number;
  }

  set(index: number, value: number): void {
    this.values[index] = value;
    this.isEmpty = false;
  }

  /**
   * Compares the attributes of a retry with those of the original transfer. Returns the result code for the first
   * difference, or OK if they are the same.
   */
  compare(other: AttributeValues): ResultCode {
    if (this.isEmpty && other.isEmpty) return ResultCode.OK;
    return TRANSFER_ATTRIBUTES.find((_, i) => this.at(i) !== other.at(i))?.conflict ?? ResultCode.OK;
  }
}
