/**
 * Caches authorization decisions by account handle, because one batch of packed rows can name thousands of accounts.
 */

const PAGE_SIZE = 4096;
/**
 * Each operation has two bits: one says that a decision is cached, and the other says that the operation is allowed.
 */
const DECIDED_BIT = 1;
const ALLOWED_BIT = 2;
const BITS_PER_OPERATION = 2;

/** Maximum number of pages in all caches together: 16 MiB. */
export const MAX_PAGES = 4096;

export class AccountDecisionCache {
  private readonly pages = new Map<number, Uint8Array>();

  /** @param onPage called before a page is added */
  constructor(private readonly onPage: () => void) {}

  /**
   * Returns the cached decision, or undefined if there is none.
   * @param operation index into ACCOUNT_OPERATIONS, 0 to 3
   */
  get(handle: number, operation: number): boolean | undefined {
    const page = this.pages.get(Math.floor(handle / PAGE_SIZE));
    const bits = ((page?.[handle % PAGE_SIZE] ?? 0) >> (BITS_PER_OPERATION * operation)) & (DECIDED_BIT | ALLOWED_BIT);
    return bits === 0 ? undefined : (bits & ALLOWED_BIT) !== 0;
  }

  set(handle: number, operation: number, isAllowed: boolean): void {
    const pageNumber = Math.floor(handle / PAGE_SIZE);
    let page = this.pages.get(pageNumber);
    if (!page) {
      this.onPage();
      page = new Uint8Array(PAGE_SIZE);
      this.pages.set(pageNumber, page);
    }
    page[handle % PAGE_SIZE]! |= (DECIDED_BIT | (isAllowed ? ALLOWED_BIT : 0)) << (BITS_PER_OPERATION * operation);
  }
}
