/** Reads wallets again as a browser or a caching client does: with the `ETag` of the page that it already has. */
import { crc32 } from 'node:zlib';
import { type Page } from '../load/page-reader';
import { orderOf, type Shop } from '../orders/shop';
import { type LedgerApplication, newestPath, type Sizes } from './requests';

const CONNECTIONS = 16;

interface KnownPage {
  readonly etag: string | undefined;
  readonly checksum: number;
}

export class RepeatedReads {
  private readonly known: KnownPage[] = [];
  private reads = 0;
  private notModified = 0;

  constructor(
    private readonly application: LedgerApplication,
    private readonly sizes: Sizes,
  ) {}

  /** The percentage of the repeated reads that were answered with 304. */
  get percentNotModified(): number {
    return (100 * this.notModified) / this.reads;
  }

  async readEachWalletOnce(signal: AbortSignal): Promise<void> {
    let next = 0;
    const readWallets = async (): Promise<void> => {
      for (let n = next++; n < this.sizes.buyers && !signal.aborted; n = next++)
        this.known[n] = knownPageOf(await this.request(n));
    };
    await Promise.all(Array.from({ length: CONNECTIONS }, readWallets));
    this.application.pages.disconnect();
  }

  /** Rejects unless the answer says that the wallet is unchanged, or has the same transfers again. */
  readonly read = async (n: number): Promise<number> => {
    const wallet = n % this.sizes.buyers;
    const [known, page] = [this.known[wallet]!, await this.request(wallet)];
    this.reads++;
    if (page.isNotModified) this.notModified++;
    else this.known[wallet] = knownPageOf(page);
    if (page.isNotModified ? page.etag !== undefined : this.known[wallet]!.checksum === known.checksum) return 1;
    throw new Error(`${newestPath(wallet, this.sizes)} has other transfers than before, or a 304 without an ETag.`);
  };

  /** A server that always answered 304 would pass every other check. */
  async checkThatAnOrderShows(shop: Shop): Promise<void> {
    const n = shop.orders;
    await shop.order();
    const { body } = await this.request(n % this.sizes.buyers);
    this.application.pages.disconnect();
    const { id } = orderOf(n, this.sizes.buyers);
    if (!body.includes(`"transaction":"${id}"`)) throw new Error(`A repeated read did not show the new ${id}.`);
  }

  private request(wallet: number): Promise<Page> {
    return this.application.pages.getUnless(newestPath(wallet, this.sizes), this.known[wallet]?.etag);
  }
}

/** The checksum covers only the transfers, because the position of the page may advance. */
function knownPageOf({ body, etag }: Page): KnownPage {
  const start = body.indexOf('"transfers":[{');
  if (start < 0) throw new Error(`A wallet should have transfers, but its page is ${body.toString()}`);
  return { etag, checksum: crc32(body.subarray(start, body.lastIndexOf('}]'))) };
}
