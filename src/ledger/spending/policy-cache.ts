import { type SpendingPolicy } from './spending-policy';

const MAX_POLICIES = 1 << 13;

/** Remembers the policy of each account in two bytes, because most accounts share a few policies. */
export class PolicyCache {
  private numberByHandle = new Uint16Array(0);
  /** The number 0 stands for an account that is not cached. */
  private readonly policies: (SpendingPolicy | undefined)[] = [undefined];
  private readonly numbers = new Map<SpendingPolicy, number>();

  get(handle: number): SpendingPolicy | undefined {
    return this.policies[this.numberByHandle[handle] ?? 0];
  }

  set(handle: number, policy: SpendingPolicy): void {
    if (this.numbers.size === MAX_POLICIES) this.clear();
    if (handle >= this.numberByHandle.length) {
      const grown = new Uint16Array(2 * handle + 1);
      grown.set(this.numberByHandle);
      this.numberByHandle = grown;
    }
    const number = this.numbers.get(policy) ?? this.policies.push(policy) - 1;
    this.numbers.set(policy, number);
    this.numberByHandle[handle] = number;
  }

  delete(handle: number): void {
    if (handle < this.numberByHandle.length) this.numberByHandle[handle] = 0;
  }

  clear(): void {
    this.numberByHandle.fill(0);
    this.policies.length = 1;
    this.numbers.clear();
  }
}
