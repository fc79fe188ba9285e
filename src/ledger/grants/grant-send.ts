/** The rules of a send that spends an owner's grants (docs/rules-of-money.md, "Grants"). */
import { type PartyFields, type SendFields } from '../codecs/split-fields';
import { OwnerUse } from '../codecs/transfer-fields';
import { type ResultCode } from '../commands/result-codes';
import { OWNERS_LIMITS_VERSION } from '../commands/versions';
import { sendLegs } from '../splits/send-legs';
import { FIRST_COVER_SELECTOR, type Leg, type Send, sendLegSelector, type SplitRequest } from '../splits/split';
import { type SplitNote } from '../splits/split-note';
import { type Tables } from '../tables/tables';
import { mayPay, noteWithBalance } from './owner-balance';
import { grantsAt, termsOfGrant } from './stored-grants';

/** A new send whose list has all grants that may pay for its owner. */
export class GrantSend {
  /** @param payers the indexes of the sources, in the order in which they pay */
  private constructor(
    private readonly tables: Tables,
    private readonly send: SendFields,
    private readonly owner: string,
    private readonly payers: readonly number[],
  ) {}

  /**
   * Returns undefined if the send lacks a grant.
   * @param usedAt see `grantTimeOf`
   */
  static of(tables: Tables, send: SendFields, owner: string, time: number, usedAt?: number): GrantSend | undefined {
    const { accounts } = tables;
    const names = send.sources.map(({ account }) => account);
    const grants: number[] = [];
    for (const { name } of grantsAt(tables, accounts.findText(owner), time, usedAt)) {
      const index = names.indexOf(name);
      if (index < 0 && !send.destinations.some(({ account }) => account === name)) return undefined;
      if (send.sources[index]?.isListed && mayPay(tables, accounts.findText(name))) grants.push(index);
    }
    const payers: number[] = [];
    for (let index = 0; index < namedCountOf(send); index++) {
      if (send.sources[index]?.grants) payers.push(...grants);
      payers.push(index);
    }
    return new GrantSend(tables, send, owner, payers);
  }

  /** Returns the legs in order, or the reason why the whole send is refused. */
  legs(request: SplitRequest, time: number): readonly Leg[] | ResultCode {
    const { payers, send } = this;
    const sources = payers.map((index) => send.sources[index] as PartyFields);
    const legs = sendLegs(this.tables, request, { ...send, sources }, time);
    if (typeof legs === 'number') return legs;
    if (this.tables.rulesVersion >= OWNERS_LIMITS_VERSION) this.countForOwner(request, sources);
    return withSources(legs, (position) => payers[position] as number);
  }

  /** Marks the owner's grants among the sources, so that what they pay counts against the owner's spending limits. */
  private countForOwner({ force, unforcedAccounts }: SplitRequest, sources: readonly PartyFields[]): void {
    const { owner, tables } = this;
    if (!tables.spendingPolicies.isLimited(tables.accounts.findText(owner))) return;
    const use = force && !unforcedAccounts?.has(owner) ? OwnerUse.COUNTED : OwnerUse.CHECKED;
    for (const source of sources) if (termsOfGrant(tables, source.handle)?.owner === owner) source.ownerUse = use;
  }

  /**
   * Adds the grants to the note of the send, after its legs were applied. The legs then refer to the note's list instead
   * of the request's, which a retry does not repeat.
   * @param withBalance whether the send has succeeded, and has asked for its balances
   */
  complete(note: SplitNote, withBalance: boolean): SplitNote {
    const { owner, send, tables } = this;
    const namedCount = namedCountOf(send);
    const noted = withBalance ? noteWithBalance(tables, owner, note.time) : undefined;
    const names = [...(noted?.names ?? [])];
    const legs = withSources(note.legs, (index) => {
      if (index < namedCount) return index;
      const { account } = send.sources[index] as PartyFields;
      if (!names.includes(account)) names.push(account);
      return namedCount + names.indexOf(account);
    });
    return { ...note, legs, grants: { owner, names, balance: noted?.balance } };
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
    selector: selector < FIRST_COVER_SELECTOR ? sendLegSelector(convert(selector >>> 8), selector % 256) : selector,
    amount,
  }));
}
