/** Finds where an SQL statement ends in the input of the shell. */

const SQL_START_PATTERN = /^(?:select|with|values|table|explain|show)(?![\w:.-])/i;
/**
 * Matches one SQL token. Strings, quoted names, dollar quotes and comments are single tokens, so semicolons in them are
 * ignored. The `open` group matches such a token if it is not closed.
 */
const TOKEN_PATTERN =
  /(?<!\w)e'(?:[^'\\]|\\[^])*'|'[^']*'|"[^"]*"|\$([a-z_]\w*|)\$[^]*?\$\1\$|--.*|\/\*[^]*?\*\/|(?<open>['"]|\$(?:[a-z_]\w*)?\$|\/\*)|\w+|\S/gi;
/** Tokens that cannot end a statement. */
const NON_FINAL_TOKEN_PATTERN = /^(?:,|=|select|with|explain|from|where|join|on|and|or|by|having|union|all|as)$/i;
/** Matches the keywords with which a line continues the previous statement. */
const CLAUSE_START_PATTERN =
  /^\s*(?:[,;)]|(?:from|where|join|left|right|inner|full|cross|on|using|and|or|group|order|having|limit|offset|fetch|window|union|intersect|except)(?![\w:.-]))/i;

export interface SplitSql {
  readonly sql: string;
  /** The text after the statement's semicolon, or undefined if there is no semicolon. */
  readonly rest: string | undefined;
  /** Whether the statement has no semicolon and cannot end at this point. */
  readonly isIncomplete: boolean;
}

export function beginsSql(text: string): boolean {
  return SQL_START_PATTERN.test(text);
}

export function continuesSql(line: string): boolean {
  return CLAUSE_START_PATTERN.test(line);
}

export function splitSql(text: string): SplitSql {
  let depth = 0;
  let lastToken = '';
  let hasQuery = !/^with\b/i.test(text);
  for (const { 0: token, groups, index } of text.matchAll(TOKEN_PATTERN)) {
    if (groups?.['open'] !== undefined) return { sql: text, rest: undefined, isIncomplete: true };
    if (token === ';') return { sql: text.slice(0, index), rest: text.slice(index + 1), isIncomplete: false };
    if (token === '(') depth++;
    if (token === ')') depth--;
    if (depth === 0 && /^(?:select|values|table)$/i.test(token)) hasQuery = true;
    if (!/^(?:--|\/\*)/.test(token)) lastToken = token;
  }
  return {
    sql: text,
    rest: undefined,
    isIncomplete: depth > 0 || !hasQuery || NON_FINAL_TOKEN_PATTERN.test(lastToken),
  };
}
