/** Derives ids for statement rows. A row gets the same id in every export that contains it. */
import { hashedId } from '../ids/derived-ids';
import { SeenTexts } from '../ids/seen-texts';
import { DAY_MICROS } from '../../../text/calendar';

export interface RowContent {
  readonly account: string;
  /** The date and time as written in the file, in microseconds, ignoring `--time-zone`. */
  readonly localTime: number;
  /** Signed amount without trailing zeros. */
  readonly amount: string;
  readonly text: string;
}

/** Normalizes a description for comparison, because different exports wrap and pad the same text differently. */
export function comparableText(text: string): string {
  return text.normalize('NFKC').toLowerCase().replace(/\s+/g, '');
}

/**
 * Derives ids from row content. Identical rows are numbered, so that two equal purchases on one day get different ids.
 * Use a new instance for each pass.
 */
export class ContentIds {
  private readonly seenContents = new SeenTexts();

  /**
   * Returns the id of the next row.
   * @param known the occurrence number given in a file of refused rows
   */
  next(
    content: RowContent,
    known: number | undefined,
  ): { readonly id: string; readonly occurrence: number; readonly key: string } {
    const key = contentKey(content);
    const occurrence = known ?? this.seenContents.count(key);
    return { id: contentId(key, occurrence), occurrence, key };
  }
}

/** Returns a text that is equal for identical rows. */
export function contentKey({ account, localTime, amount, text }: RowContent): string {
  return JSON.stringify(['statement', account, localTime, amount, comparableText(text)]);
}

/** Whether a row's key has neither a time of day nor a reference, so that another payment can have the same key. */
export function isAmbiguousKey(key: string, description: string): boolean {
  const [, , localTime, , text] = JSON.parse(key) as [string, string, number, string, string];
  return localTime % DAY_MICROS === 0 && text === comparableText(description);
}

export function contentId(key: string, occurrence: number): string {
  return hashedId(`${key}\n${occurrence}`);
}

/**
 * Returns an account-specific id to use instead of a bank's id. This is needed if another account's statement has
 * already used the bank's id.
 */
export function scopedId(account: string, id: string): string {
  return hashedId(JSON.stringify(['account', account, id]));
}

export function openingId(account: string): string {
  return hashedId(JSON.stringify(['opening', account]));
}
