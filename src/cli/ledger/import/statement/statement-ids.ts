/** Ids for the rows of statements that stay the same from one export to the next. */
import { hashedId } from '../derived-ids';
import { SeenTexts } from '../seen-texts';

export interface RowContent {
  readonly account: string;
  /** The date and time as the file has them, in microseconds, without `--time-zone`. */
  readonly localTime: number;
  /** Signed, without trailing zeros. */
  readonly amount: string;
  readonly text: string;
}

/** Exports wrap and pad the same text differently. */
export function comparableText(text: string): string {
  return text.normalize('NFKC').toLowerCase().replace(/\s+/g, '');
}

/** Numbers the rows that are alike, so that two coffees on one day are both paid. One instance serves one pass. */
export class ContentIds {
  private readonly seen = new SeenTexts();

  /** @param known the occurrence that a file of refused rows states */
  next(content: RowContent, known: number | undefined): { readonly id: string; readonly occurrence: number } {
    const { account, localTime, amount, text } = content;
    const key = JSON.stringify(['statement', account, localTime, amount, comparableText(text)]);
    const occurrence = known ?? this.seen.count(key);
    return { id: hashedId(`${key}\n${occurrence}`), occurrence };
  }
}

/** Replaces a bank's id if the statement of another account has used it. */
export function scopedId(account: string, id: string): string {
  return hashedId(JSON.stringify(['account', account, id]));
}

export function openingId(account: string): string {
  return hashedId(JSON.stringify(['opening', account]));
}
