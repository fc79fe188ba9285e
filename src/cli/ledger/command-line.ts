export interface SplitLine {
  readonly words: string[];
  /** The text after the semicolon that ends the command. */
  readonly rest: string;
}

/**
 * Splits the first command of a line into words as a shell does: whitespace separates words unless it is quoted or
 * escaped with a backslash. A semicolon at the end of a word ends the command, and the word `#` starts a comment.
 * Returns undefined if the line is incomplete (an unclosed quote or a trailing backslash).
 */
export function splitCommand(line: string): SplitLine | undefined {
  const words: string[] = [];
  let word: string | undefined;
  let quote = '';
  let rest = '';
  for (let at = 0; at < line.length; at++) {
    const char = line.charAt(at);
    const isAtWordEnd = line.charAt(at + 1).trim() === '';
    if (char === '\\' && quote !== "'") {
      at += 1;
      if (at === line.length) return undefined;
      if (line.charAt(at) !== '\n') word = (word ?? '') + line.charAt(at);
    } else if (quote !== '') {
      if (char === quote) quote = '';
      else word += char;
    } else if (char === '"' || char === "'") {
      quote = char;
      word ??= '';
    } else if (char === ';' && isAtWordEnd) {
      rest = line.slice(at + 1);
      break;
    } else if (char === '#' && isAtWordEnd && word === undefined) {
      break;
    } else if (/\s/.test(char)) {
      if (word !== undefined) words.push(word);
      word = undefined;
    } else word = (word ?? '') + char;
  }
  if (quote !== '') return undefined;
  return { words: word === undefined ? words : [...words, word], rest };
}

export function wordsOf(line: string): string[] | undefined {
  return splitCommand(line)?.words;
}
