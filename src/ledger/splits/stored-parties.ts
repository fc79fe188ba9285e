/**
 * Reads the sources or destinations of a send in place. Sources and destinations have the same field numbers in API
 * requests as in log records.
 */
import { type AccountTable } from '../tables/account-table';
import { ByteRange, type CanonicalReader, decodeTextRange } from '../commands/canonical-reader';
import { type Destination, type Source } from './split';

const MAX_PARTIES = 8;

/** A source or a destination. The name is decoded only on demand. A successful send never needs the decoded name. */
export class StoredParty implements Source, Destination {
  bytes: Uint8Array = new Uint8Array(0);
  readonly name = new ByteRange();
  /** The fixed amount of a destination, or the maximum of a source. */
  amount: string | undefined = undefined;
  share: string | undefined = undefined;
  /** The cached result of `findIn`, so that each leg does not have to look up the account again. */
  handle = 0;

  get account(): string {
    return decodeTextRange(this.bytes, this.name);
  }

  get max(): string | undefined {
    return this.amount;
  }

  /** Returns the account's handle, or 0 if it does not exist. */
  findIn(accounts: AccountTable): number {
    this.handle = accounts.findName(this.bytes, this.name.start, this.name.length);
    return this.handle;
  }
}

/**
 * Reads lists of sources or destinations. The reader reuses its objects, so each result is valid only until the next
 * call.
 */
export class PartyReader {
  private readonly parties = Array.from({ length: MAX_PARTIES }, () => new StoredParty());
  /** For each possible count, a list of that many parties. */
  private readonly partyListsByLength = this.parties.map((_, i) => this.parties.slice(0, i + 1));

  constructor(private readonly side: 'sources' | 'destinations') {}

  /**
   * Reads the parties in `field`. Returns undefined unless there are 1 to MAX_PARTIES parties. Also returns
   * undefined if a party has no name, or has both an amount and a share. Amounts and shares are not validated.
   */
  read(reader: CanonicalReader, field: number): readonly StoredParty[] | undefined {
    let count = 0;
    while (reader.enter(field)) {
      const party = this.parties[count++];
      if (party === undefined || !reader.ascii(1, party.name)) return undefined;
      party.bytes = reader.bytes;
      party.handle = 0;
      party.amount = reader.text(2);
      party.share = this.side === 'destinations' && party.amount === undefined ? reader.text(3) : undefined;
      if (!reader.leave()) return undefined;
    }
    return count === 0 ? undefined : this.partyListsByLength[count - 1];
  }
}
