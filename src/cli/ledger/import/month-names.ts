import { folded } from './statement/words';

const LANGUAGES = ['en', 'de', 'de-AT', 'fr', 'es', 'it', 'nl', 'pt', 'sv', 'da', 'pl'];

let months: ReadonlyMap<string, number> | undefined;

/** The number of a month from its name or an abbreviation of it, in one of the common languages of Europe. */
export function monthNamed(name: string): number | undefined {
  return (months ??= allNames()).get(folded(name));
}

/** Every beginning of a name that has at least three letters and means only one month. French `jui` means two. */
function allNames(): ReadonlyMap<string, number> {
  const found = new Map([
    ['mrz', 3],
    ['mrt', 3],
  ]);
  const ambiguous = new Set<string>();
  for (const language of LANGUAGES) {
    const format = new Intl.DateTimeFormat(language, { month: 'long', timeZone: 'UTC' });
    for (let month = 1; month <= 12; month++) {
      const name = folded(format.format(Date.UTC(2000, month - 1)));
      for (let length = 3; length <= name.length; length++) {
        const beginning = name.slice(0, length);
        if ((found.get(beginning) ?? month) !== month) ambiguous.add(beginning);
        found.set(beginning, month);
      }
    }
  }
  return new Map([...found].filter(([name]) => !ambiguous.has(name)));
}
