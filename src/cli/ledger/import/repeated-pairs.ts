/** Parsers for repeatable flags of the form `NAME=TEXT`. */
import { UsageError } from '../terminal';

type ValuesByName<T> = Readonly<Record<string, T>>;

function split(option: string, example: string, pair: string): readonly [name: string, text: string] {
  const at = pair.indexOf('=');
  if (at < 1) throw new UsageError(`${option}: "${pair}" is not ${example}`);
  return [pair.slice(0, at), pair.slice(at + 1)];
}

/** Returns a parser that collects all values of a repeated name. */
export function collectPairs(
  option: string,
  example: string,
): (pair: string, earlierPairs?: ValuesByName<string | string[]>) => ValuesByName<string | string[]> {
  return (pair, earlierPairs = {}) => {
    const [name, text] = split(option, example, pair);
    const earlierValue = Object.hasOwn(earlierPairs, name) ? earlierPairs[name] : undefined;
    return { ...earlierPairs, [name]: earlierValue === undefined ? text : [earlierValue, text].flat() };
  };
}

/**
 * Returns a parser that keeps only the last value of a repeated name, so that a later flag can override a script's
 * default.
 */
export function collectLastPairs(
  option: string,
  example: string,
): (pair: string, earlierPairs?: ValuesByName<string>) => ValuesByName<string> {
  return (pair, earlierPairs = {}) => {
    const [name, text] = split(option, example, pair);
    return { ...earlierPairs, [name]: text };
  };
}

/** Returns a parser for `WORD=MEANING`, where the meaning is one of `choices` and the word may be empty. */
export function collectWordMeanings(
  option: string,
  choices: readonly string[],
): (pair: string, earlierPairs?: ValuesByName<string>) => ValuesByName<string> {
  return (pair, earlierPairs = {}) => {
    const at = pair.lastIndexOf('=');
    const meaning = pair.slice(at + 1);
    if (at >= 0 && choices.includes(meaning)) return { ...earlierPairs, [pair.slice(0, at)]: meaning };
    throw new UsageError(
      `${option}: "${pair}" is not ${choices.map((meaningName) => `WORD=${meaningName}`).join(' or ')}`,
    );
  };
}
