/**
 * Caches authorization decisions by account handle, because one batch of packed rows can name thousands of accounts.
 */

const PAGE = 4096;
/** Each operation has two bits: whether it has been decided, and whether it is allowed. */
const DECIDED = 1;
const ALLOWED = 2;
const BITS = 2;

/** Maximum number of pages in all caches together: 16 MiB. */
export const MOST_PAGES = 4096;

export class AccountMemory {
  private readonly pages = new Map<number, Uint8Array>();

  /** @param onPage called before a page is added */
  constructor(private readonly onPage: () => void) {}

  /** @param operation index into ACCOUNT_OPERATIONS, 0 to 3 */
  get(handle: number, deed: number): boolean | undefined {
    const page = this.pages.get(Math.floor(handle / PAGE));
    const bits = ((page?.[handle % PAGE] ?? 0) >> (BITS * deed)) & (DECIDED | ALLOWED);
    return bits === 0 ? undefined : (bits & ALLOWED) !== 0;
  }

  set(handle: number, deed: number, isAllowed: boolean): void {
    const number = Math.floor(handle / PAGE);
    let page = this.pages.get(number);
    if (!page) {
      this.onPage();
      page = new Uint8Array(PAGE);
      this.pages.set(number, page);
    }
    page[handle % PAGE]! |= (DECIDED | (isAllowed ? ALLOWED : 0)) << (BITS * deed);
  }
}
