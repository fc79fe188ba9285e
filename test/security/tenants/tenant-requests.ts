/**
 * Generates random tenant requests: legitimate transfers between a tenant's own accounts, and attacks on the other
 * tenant's.
 */
import { encodePackedRows } from '../../support/record-bytes';
import { type SeededRandom } from '../../support/seeded-random';
import { type Tenant, TENANTS } from './tenant-cluster';

const [PENDING, POST, VOID, ADJUST] = [1, 2, 3, 5];

/** The policy occasionally gives the other tenant access to a tenant's shops, but never to its vaults. */
export const shopsOf = (tenant: Tenant): string[] => [1, 2, 3].map((n) => `${tenant}:shop-${n}`);
/** The other tenant never sends these names, so it must never receive them. */
export const vaultsOf = (tenant: Tenant): string[] => [1, 2].map((n) => `${tenant}:vault-${n}`);
export const ACCOUNTS = TENANTS.flatMap((tenant) => [...shopsOf(tenant), ...vaultsOf(tenant)]);
export const otherThan = (tenant: Tenant): Tenant => (tenant === 'a' ? 'b' : 'a');
/** The metadata of a transfer between two shops or two vaults of one tenant. */
export const secretOf = (tenant: Tenant, kind: 'shop' | 'vault'): string => `secret of the ${kind}s of ${tenant}`;

export class TenantRequests {
  /** Ids that were sent before, newest last. */
  private readonly ids: string[] = [];
  private count = 0;

  constructor(
    private readonly random: SeededRandom,
    private readonly handles: ReadonlyMap<string, number>,
  ) {}

  pick<T>(items: readonly T[]): T {
    return items[this.random.below(items.length)]!;
  }

  newId(): string {
    return `00000000-0000-4000-8000-${String(++this.count).padStart(12, '0')}`;
  }

  /** Returns a used id, usually a recent one that a paused node has not seen. */
  oldId(): string {
    return this.pick(this.random.chance(0.7) ? this.ids.slice(-8) : this.ids);
  }

  /** Payments and holds between the tenant's own accounts. */
  honest(tenant: Tenant): any[] {
    return (['shop', 'vault'] as const).flatMap((kind) =>
      [0, PENDING].map((transferKind) => {
        const accounts = kind === 'shop' ? shopsOf(tenant) : vaultsOf(tenant);
        const debit = this.pick(accounts);
        const credit = this.pick(accounts.filter((name) => name !== debit));
        const transfer = { id: this.newId(), debit_account: debit, credit_account: credit, amount: '5' };
        this.ids.push(transfer.id);
        return { ...transfer, kind: transferKind, metadata: Buffer.from(secretOf(tenant, kind)) };
      }),
    );
  }

  /** One to six transfers, which may be a transaction. */
  batch(tenant: Tenant): any[] {
    const parts = Array.from({ length: 1 + this.random.below(this.random.chance(0.7) ? 1 : 3) }, () =>
      this.part(tenant),
    );
    const group = this.random.chance(0.2) ? this.newId() : '';
    return parts.flat().map((transfer) => ({ ...transfer, group }));
  }

  rows(tenant: Tenant): Buffer {
    const rows = Array.from({ length: 1 + this.random.below(2) }, () => ({
      id: Buffer.from((this.random.chance(0.3) ? this.oldId() : this.newId()).replaceAll('-', ''), 'hex'),
      debitHandle: this.handles.get(this.random.chance(0.5) ? this.pick(shopsOf(tenant)) : this.pick(ACCOUNTS))!,
      creditHandle: this.handles.get(this.pick(shopsOf(tenant)))!,
      amount: 1n,
      userData: 0n,
      code: 0,
      flags: 0,
    }));
    return encodePackedRows(rows);
  }

  /** A payment from a shop of the other tenant. It is permitted only while the policy gives access to that shop. */
  borrowing(tenant: Tenant): any {
    const debit = this.pick(shopsOf(otherThan(tenant)));
    return { id: this.newId(), debit_account: debit, credit_account: this.pick(shopsOf(tenant)), amount: '0.01' };
  }

  private part(tenant: Tenant): any[] {
    const id = this.oldId();
    const [debit_account, credit_account] = this.random.chance(0.5) ? shopsOf(tenant) : shopsOf(tenant).reverse();
    const own = { debit_account, credit_account, amount: '0.01' };
    const anyHandle = (): number => this.handles.get(this.pick(ACCOUNTS))!;
    return this.pick([
      () => [{ ...own, id }, this.referring(id)],
      () => [{ ...own, id, kind: PENDING }, this.referring(id)],
      () => [{ ...own, id }, this.referring(id), this.referring(this.lastId())],
      () => [this.referring(id)],
      () => [
        {
          ...this.referring(id),
          ...this.pick([{ debit_account }, { credit_account }, { debit_account, credit_account }]),
        },
      ],
      () => [{ id: this.newId(), debit_handle: anyHandle(), credit_handle: anyHandle(), amount: '0.01' }],
      () => [this.borrowing(tenant)],
      () => [{ ...own, id: this.newId() }],
    ])();
  }

  private lastId(): string {
    return `00000000-0000-4000-8000-${String(this.count).padStart(12, '0')}`;
  }

  private referring(to: string): any {
    const id = this.newId();
    return this.pick([
      { id, reverses: to, amount: '0.01' },
      { id, kind: POST, pending_id: to },
      { id, kind: VOID, pending_id: to },
      { id, kind: ADJUST, pending_id: to, amount: this.pick(['1', '9']) },
    ]);
  }
}
