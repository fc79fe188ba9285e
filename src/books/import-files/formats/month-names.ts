import { foldText } from '../statement/words';

const LANGUAGES = ['en', 'de', 'de-AT', 'fr', 'es', 'it', 'nl', 'pt', 'sv', 'da', 'pl'];

let cachedMonthNumbers: ReadonlyMap<string, number> | undefined;

/** Returns the number of a month, given its full or abbreviated name in a common European language. */
export function monthNumberOf(name: string): number | undefined {
  return (cachedMonthNumbers ??= buildMonthNameTable()).get(foldText(name));
}

/**
 * Maps each prefix of a month name to its month. A prefix must have at least three letters and be unambiguous. For
 * example, French `jui` is excluded because it matches two months.
 */
function buildMonthNameTable(): ReadonlyMap<string, number> {
  const monthByName = new Map([
    ['mrz', 3],
    ['mrt', 3],
  ]);
  const ambiguousPrefixes = new Set<string>();
  for (const language of LANGUAGES) {
    const format = new Intl.DateTimeFormat(language, { month: 'long', timeZone: 'UTC' });
    for (let month = 1; month <= 12; month++) {
      const name = foldText(format.format(Date.UTC(2000, month - 1)));
      for (let length = 3; length <= name.length; length++) {
        const prefix = name.slice(0, length);
        if ((monthByName.get(prefix) ?? month) !== month) ambiguousPrefixes.add(prefix);
        monthByName.set(prefix, month);
      }
    }
  }
  return new Map([...monthByName].filter(([name]) => !ambiguousPrefixes.has(name)));
}
