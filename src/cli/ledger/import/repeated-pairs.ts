/** Reads flags of the form `NAME=TEXT` that can be repeated. */
import { UsageError } from '../terminal';

type Texts<T> = Readonly<Record<string, T>>;

function split(option: string, example: string, pair: string): readonly [name: string, text: string] {
  const at = pair.indexOf('=');
  if (at < 1) throw new UsageError(`${option}: "${pair}" is not ${example}`);
  return [pair.slice(0, at), pair.slice(at + 1)];
}

/** A name that is repeated has all its texts. */
export function pairs(
  option: string,
  example: string,
): (pair: string, before?: Texts<string | string[]>) => Texts<string | string[]> {
  return (pair, before = {}) => {
    const [name, text] = split(option, example, pair);
    const earlier = Object.hasOwn(before, name) ? before[name] : undefined;
    return { ...before, [name]: earlier === undefined ? text : [earlier, text].flat() };
  };
}

/** A name that is repeated has its last text, so that a flag can override the default of a script. */
export function lastPairs(option: string, example: string): (pair: string, before?: Texts<string>) => Texts<string> {
  return (pair, before = {}) => {
    const [name, text] = split(option, example, pair);
    return { ...before, [name]: text };
  };
}

/** `WORD=MEANING`, where the word may be empty. */
export function meanings(
  option: string,
  choices: readonly string[],
): (pair: string, before?: Texts<string>) => Texts<string> {
  return (pair, before = {}) => {
    const at = pair.lastIndexOf('=');
    const meaning = pair.slice(at + 1);
    if (at >= 0 && choices.includes(meaning)) return { ...before, [pair.slice(0, at)]: meaning };
    throw new UsageError(`${option}: "${pair}" is not ${choices.map((choice) => `WORD=${choice}`).join(' or ')}`);
  };
}
