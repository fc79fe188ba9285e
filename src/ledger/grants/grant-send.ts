/** The rules of a send that spends an owner's grants (docs/rules-of-money.md, "Grants"). */
import { type PartyFields, type SendFields } from '../codecs/split-fields';
import { type ResultCode } from '../commands/result-codes';
import { sendLegs } from '../splits/send-legs';
import { sumOf } from '../splits/shares';
import { type Leg, type Send, sendLegSelector, type SplitRequest } from '../splits/split';
import { type SplitNote } from '../splits/split-note';
import { ACCOUNT_CLOSED, ACCOUNT_DEBITS_FROZEN } from '../tables/account-table';
import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import { type NotedBalance } from './grant-note';
import { type Funds, offerOfGrant, spendableWith } from './spendable';
import { unexpiredGrants } from './stored-grants';

/** A new send whose list has all unexpired grants of its owner. */
export class GrantSend {
  /**
   * @param unexpired the names of the owner's unexpired grants
   * @param payers the indexes of the sources, in the order in which they pay
   */
  private constructor(
    private readonly tables: Tables,
    private readonly send: SendFields,
    private readonly owner: string,
    private readonly unexpired: readonly string[],
    private readonly payers: readonly number[],
  ) {}

  /** Returns undefined if the send lacks a grant. */
  static of(tables: Tables, send: SendFields, owner: string, time: number): GrantSend | undefined {
    const { accounts } = tables;
    const names = send.sources.map(({ account }) => account);
    const unexpired = unexpiredGrants(tables, accounts.findText(owner), time).map(({ name }) => name);
    const grants: number[] = [];
    for (const name of unexpired) {
      const index = names.indexOf(name);
      if (index < 0 && !send.destinations.some(({ account }) => account === name)) return undefined;
      if (send.sources[index]?.isListed && mayPay(tables, accounts.findText(name))) grants.push(index);
    }
    const payers: number[] = [];
    for (let index = 0; index < namedCountOf(send); index++) {
      if (send.sources[index]?.grants) payers.push(...grants);
      payers.push(index);
    }
    return new GrantSend(tables, send, owner, unexpired, payers);
  }

  /** Returns the legs in order, or the reason why the whole send is refused. */
  legs(request: SplitRequest): readonly Leg[] | ResultCode {
    const { payers, send } = this;
    const sources = payers.map((index) => send.sources[index] as PartyFields);
    const legs = sendLegs(this.tables, request, { ...send, sources });
    return typeof legs === 'number' ? legs : withSources(legs, (position) => payers[position] as number);
  }

  /**
   * Adds the grants to the note of the send, after its legs were applied. The legs then refer to the note's list instead
   * of the request's, which a retry does not repeat.
   * @param withBalance whether the send has succeeded, and has asked for its balances
   */
  complete(note: SplitNote, withBalance: boolean): SplitNote {
    const { owner, send } = this;
    const namedCount = namedCountOf(send);
    const names = withBalance ? [...this.unexpired] : [];
    const legs = withSources(note.legs, (index) => {
      if (index < namedCount) return index;
      const { account } = send.sources[index] as PartyFields;
      if (!names.includes(account)) names.push(account);
      return namedCount + names.indexOf(account);
    });
    return { ...note, legs, grants: { owner, names, balance: withBalance ? this.ownerBalance() : undefined } };
  }

  /** Returns undefined if the owner does not exist, and did not have to be opened. */
  private ownerBalance(): NotedBalance | undefined {
    const { tables } = this;
    const { accounts, ledgers } = tables;
    const handle = accounts.findText(this.owner);
    if (handle === 0) return undefined;
    const funds = fundsOf(tables, handle);
    const offers = this.unexpired.map((name) => offerOfGrant(fundsOf(tables, accounts.findText(name))));
    const { code } = ledgers.byNumber(accounts.ledgerOf(handle)) as LedgerEntry;
    return {
      ledger: code,
      posted: funds.posted,
      available: funds.available,
      spendable: spendableWith(funds, sumOf(offers)),
    };
  }
}

/** Returns the stored legs in terms of a retry's sources, or undefined if the retry lacks a grant that has paid. */
export function legsOfRetry(legs: readonly Leg[], names: readonly string[], retry: Send): readonly Leg[] | undefined {
  const namedCount = namedCountOf(retry);
  const retried = withSources(legs, (index) =>
    index < namedCount ? index : retry.sources.findIndex(({ account }) => account === names[index - namedCount]),
  );
  return retried.some(({ selector }) => selector < 0) ? undefined : retried;
}

function namedCountOf({ sources }: Send): number {
  return sources.findLastIndex(({ isListed }) => !isListed) + 1;
}

function withSources(legs: readonly Leg[], convert: (source: number) => number): Leg[] {
  return legs.map(({ selector, amount }) => ({
    selector: sendLegSelector(convert(selector >>> 8), selector % 256),
    amount,
  }));
}

function mayPay({ accounts }: Tables, handle: number): boolean {
  return accounts.flags(handle, ACCOUNT_CLOSED | ACCOUNT_DEBITS_FROZEN) === 0;
}

function fundsOf(tables: Tables, handle: number): Funds {
  const { accounts, limits } = tables;
  const posted = accounts.creditsPosted(handle) - accounts.debitsPosted(handle);
  const [debitsPending, minimum] = [accounts.debitsPending(handle), limits.minimum(accounts.limitsOf(handle))];
  const available = minimum === undefined ? undefined : posted - debitsPending - minimum;
  return { mayPay: mayPay(tables, handle), posted, debitsPending, available };
}
