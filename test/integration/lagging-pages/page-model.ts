/** What the pages of a few accounts and labels must show after a sequence of acknowledged commands. */

export interface Row {
  /** The id of the transaction, or else of the transfer. It is empty for an expiry. */
  readonly name: string;
  readonly kind: string;
  readonly from: string;
  readonly to: string;
  readonly moved: number;
  colour: string | undefined;
  hold: { status: string; amount: number } | undefined;
  reversals: number;
}

export interface Page {
  readonly path: string;
  readonly account?: string;
  readonly colour?: string;
}

interface RowJson {
  readonly id: string | null;
  readonly transaction: string | null;
  readonly kind: string;
  readonly from: string;
  readonly to: string;
  readonly amount_moved: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly hold: { readonly status: string; readonly amount: string } | null;
  readonly reversed_by: readonly string[];
}

export interface PageJson {
  readonly transfers: readonly RowJson[];
  readonly closing?: { readonly posted: string; readonly available: string };
}

interface Shown {
  readonly rows: readonly Row[];
  readonly closing: { readonly posted: number; readonly available: number } | undefined;
}

export const ACCOUNTS = Array.from({ length: 7 }, (_, i) => `wallet-${i}`);
export const COLOURS = ['red', 'green', 'blue'];
export const FIRST_MINIMUM = -100_000;
const PAGE_SIZE = 6;
const LIST = `/transfers?newest_first=true&page_size=${PAGE_SIZE}`;

export const pageOf = (account: string): Page => ({ path: `${LIST}&account=${account}`, account });

export const PAGES: readonly Page[] = [
  ...ACCOUNTS.map(pageOf),
  ...COLOURS.map((colour) => ({ path: `${LIST}&label=colour=${colour}`, colour })),
];

export class PageModel {
  readonly rows: Row[] = [];
  readonly minimums = new Map<string, number>();

  add(row: Pick<Row, 'name' | 'kind' | 'from' | 'to' | 'moved'> & Partial<Row>): Row {
    const added = { colour: undefined, hold: undefined, reversals: 0, ...row };
    this.rows.push(added);
    return added;
  }

  expected({ account, colour }: Page): Shown {
    const all = this.rows.filter((row) => (account ? [row.from, row.to].includes(account) : row.colour === colour));
    const rows = structuredClone(all.slice(-PAGE_SIZE).reverse());
    if (!account) return { rows, closing: undefined };
    let [posted, held] = [0, 0];
    for (const { from, moved, hold } of all) {
      posted += from === account ? -moved : moved;
      if (from === account && hold?.status === 'pending') held += hold.amount;
    }
    return { rows, closing: { posted, available: posted - held - (this.minimums.get(account) ?? FIRST_MINIMUM) } };
  }
}

export function shownIn({ transfers, closing }: PageJson): Shown {
  return {
    rows: transfers.map((row) => ({
      name: row.transaction ?? row.id ?? '',
      kind: row.kind,
      from: row.from,
      to: row.to,
      moved: Number(row.amount_moved),
      colour: row.labels['colour'],
      hold: row.hold ? { status: row.hold.status, amount: Number(row.hold.amount) } : undefined,
      reversals: row.reversed_by.length,
    })),
    closing: closing && { posted: Number(closing.posted), available: Number(closing.available) },
  };
}
