import { type ClusterShape } from '../support/new-cluster';
import { type Answer, resultsOf, serviceOf } from '../support/service-calls';
import { FundedPartitions } from './funded-partitions';

/** The service over in-memory partitions, with the ledger `L` of whole units and its account `mint`. */
export class Shop extends FundedPartitions {
  private readonly service = serviceOf(this.ledger, queueMicrotask);
  private ids = 0;

  static async open(cluster: number | ClusterShape, rules?: number): Promise<Shop> {
    const shop = new Shop(cluster, rules);
    // The tokens of these groups name no partition, and the groups never lag.
    shop.ledger['partitions']['positionsIn'] = () => [];
    await shop.call('CreateLedgers', { ledgers: [{ code: 'L', scale: 0 }] });
    await shop.openAccounts(['mint'], { no_min_balance: true });
    return shop;
  }

  call(method: string, request: object): Promise<Answer> {
    return this.service({ method, request }, 60_000);
  }

  async openAccounts(names: readonly string[], fields: object = {}): Promise<void> {
    await this.call('OpenAccounts', { accounts: names.map((name) => ({ name, ledger: 'L', ...fields })) });
  }

  /** Makes a transfer, or a transaction if `group` is given. Returns the first result that is not `ok`, if any. */
  async pay(transfers: readonly object[], group = ''): Promise<string> {
    const request = { transfers: transfers.map((one) => ({ id: `id ${this.ids++}`, group, ...one })) };
    return resultOf(await this.call('CreateTransfers', request));
  }

  /** Posts, voids or reverses a whole transaction. */
  async follow(action: 'Post' | 'Void' | 'Reverse', transaction: string, fields: object = {}): Promise<string> {
    return resultOf(await this.call(`${action}Transaction`, { id: `id ${this.ids++}`, transaction, ...fields }));
  }

  upgrade(version: number): void {
    for (const group of this.groups) group.switchRules(version);
  }
}

function resultOf(answer: Answer): string {
  return answer.error ?? resultsOf(answer).find(({ result }) => result !== 'ok')?.result ?? 'ok';
}
