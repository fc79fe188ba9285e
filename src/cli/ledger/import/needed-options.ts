/**
 * Finds everything that a file needs, for one message. A reader stops at the first thing that it cannot decide, so the
 * file is checked again with an assumed answer, until it passes or has a mistake that no option settles.
 */
import { Command } from 'commander';
import { describeNeed, FileMistakes, MissingOptions, type Need, printedWord } from '../../../books/import-files/needs';
import { LedgerError } from '../../../client';
import { REDACTED } from '../../../platform/redact';
import { wordsOf } from '../command-line';
import { CommandRefusedError, UsageError } from '../terminal';
import { addImportOptions, type ImportOptions } from './import-options';

const MAX_TRIALS = 20;
/** What a trial assumes for the user's own values. For a name, it assumes one that begins with `trial:`. */
const TRIAL_VALUES: Readonly<Record<string, string>> = { CODE: 'USD', DATE: '2000-01-01', ZONE: 'UTC' };
const TRIAL_NAME_PATTERN = /\btrial:\w+/g;
const OPEN_VALUE_PATTERN = /(?<=^|=)(?:NAME|NAMESPACE|ACCOUNT|CODE|DATE|ZONE)$/;
const OPEN_COLUMN_PATTERN = /(?<==)COLUMN$/;
/** The values of these options are texts of the file, which may be in capitals too. */
const FILE_TEXT_OPTIONS = ['--unused', '--only', '--skip', '--status', '--direction', '--sheet'];
const GAP_PATTERN = /<(?:NAME|NAMESPACE|ACCOUNT|CODE|DATE|ZONE|COLUMN|FILE|AMOUNT|CHOICE \d+|[\w-]+(?:\|[\w-]+)+)>/;

/** Thrown before anything is sent, if only the source's balances or the user can tell whether rows are new. */
export class DoubtfulRows extends CommandRefusedError {
  /** @param words the options that name those balances, with gaps for their values */
  constructor(
    message: string,
    readonly words: readonly string[],
  ) {
    super('file_has_mistakes', message);
  }
}

/** Throws if an advised command was run with a gap in it, which could otherwise become the name of an account. */
export function rejectGaps(args: readonly string[]): void {
  const gap = args.map((arg) => GAP_PATTERN.exec(arg)?.[0]).find(Boolean);
  if (gap !== undefined) throw new UsageError(`import: replace ${gap} with your own choice; nothing was sent`);
}

/**
 * Returns an error that names all that the file needs, or `error` itself if no option settles it.
 * @param args the arguments of the whole command
 * @param check runs the checks of the import with other options, and neither writes nor prints
 */
export async function withAllNeeds(
  error: unknown,
  args: readonly string[],
  options: ImportOptions,
  check: (options: ImportOptions) => Promise<void>,
): Promise<unknown> {
  if (error instanceof DoubtfulRows)
    return new CommandRefusedError(error.reason, `${error.message}.\n${commandOf(args, error.words)}`);
  const needs = [...needsOf(error)];
  if (needs.length === 0) return error;
  let isComplete = false;
  for (let trial = 0; trial < MAX_TRIALS; trial++) {
    const assumed = needs.map(assumedWordsOf);
    if (assumed.includes(undefined)) break;
    try {
      await check(withWords(options, assumed.flat() as string[]));
      isComplete = true;
      break;
    } catch (next) {
      // Any other failure may follow from a wrong assumption. If it is real, the advised command reports it.
      if (![UsageError, CommandRefusedError, LedgerError].some((type) => next instanceof type)) throw next;
      const further = needsOf(next).filter((need) => !needs.some((known) => isSameNeed(known, need)));
      if (further.length === 0) break;
      needs.push(...further);
    }
  }
  const message = messageOf(needs.map(withoutTrialNames), args, isComplete);
  if (!(error instanceof FileMistakes)) return new UsageError(`import: ${message}`);
  return new CommandRefusedError(error.reason, error.others === '' ? message : `${error.others}\n${message}`);
}

function needsOf(error: unknown): readonly Need[] {
  return error instanceof MissingOptions || error instanceof FileMistakes ? error.needs : [];
}

function isSameNeed(a: Need, b: Need): boolean {
  const keyOf = ({ choices }: Need): string => Object.keys(choices).join('\n');
  return keyOf(a) === keyOf(b) || (a.problem === b.problem && a.line === b.line);
}

function withoutTrialNames({ problem, choices, ...need }: Need): Need {
  const named = Object.entries(choices).map(
    ([options, when]) => [options.replace(TRIAL_NAME_PATTERN, 'NAME'), when] as const,
  );
  return { ...need, problem: problem.replace(TRIAL_NAME_PATTERN, 'a new account'), choices: Object.fromEntries(named) };
}

function withWords(options: ImportOptions, words: string[]): ImportOptions {
  const parser = addImportOptions(new Command()).exitOverride();
  for (const [name, value] of Object.entries(options)) parser.setOptionValue(name, value);
  parser.parseOptions(words);
  return parser.opts<ImportOptions>();
}

/** Splits options into words, and replaces those that stand for the user's values. */
function filled(options: string, valueOf: (name: string) => string): string[] {
  return wordsOf(options)!.map((word, i, words) => {
    const flag = words[i - 1] ?? '';
    if (FILE_TEXT_OPTIONS.includes(flag)) return word;
    return word.replace(flag === '--map' ? OPEN_COLUMN_PATTERN : OPEN_VALUE_PATTERN, valueOf);
  });
}

/** Returns the first choice that needs no unknown column. An unknown column of accounts does not affect the others. */
function assumedWordsOf({ choices }: Need, index: number): string[] | undefined {
  const all = Object.keys(choices);
  const [, field] = /^--map (from|to|account|name|counter_account)=COLUMN$/.exec(all[0]!) ?? [];
  const known = all.find((options) => !/=COLUMN\b/.test(options)) ?? (field && `--set ${field}=trial:${field}`);
  return known === undefined ? undefined : filled(known, (name) => TRIAL_VALUES[name] ?? `trial:${index}`);
}

/** Only what the file proves is filled in. A guess in a command that is meant to be copied would get booked. */
function advisedWordsOf({ choices }: Need, index: number): string[] {
  const all = Object.keys(choices).map((options) => filled(options, (name) => `<${name}>`));
  const [first = []] = all;
  if (all.length === 1 && (Object.values(choices)[0] === '' || first.some((word) => GAP_PATTERN.test(word))))
    return first;
  const haveOneFlag = all.every((words) => words.length === 2 && words[0] === first[0] && /^[\w-]+$/.test(words[1]!));
  if (all.length > 1 && haveOneFlag) return [first[0]!, `<${all.map(([, value]) => value).join('|')}>`];
  return [`<CHOICE ${index + 1}>`];
}

function messageOf(needs: readonly Need[], args: readonly string[], isComplete: boolean): string {
  return [
    'nothing was sent, because the file needs more options:',
    ...needs.map((need, i) => `  ${i + 1}. ${describeNeed(need)}`),
    (isComplete ? '' : 'Further checks follow once these are settled. ') +
      commandOf(args, needs.flatMap(advisedWordsOf)),
  ].join('\n');
}

function commandOf(args: readonly string[], added: readonly string[]): string {
  // An added value replaces `none`, unless it is for one of several accounts.
  const isReplaced = (at: number): boolean =>
    args[at + 1] === 'none' && added.some((word, i) => word === args[at] && /^<\w+>$/.test(added[i + 1] ?? ''));
  const given = args
    .map((arg, i) => (args[i - 1] === '--access-token' ? REDACTED : arg))
    .filter((_, i) => !isReplaced(i) && !isReplaced(i - 1));
  const gaps = added.some((word) => GAP_PATTERN.test(word)) ? 'Replace each <…> with your choice, and run' : 'Run';
  return `${gaps}:\n  ledger ${[...given, ...added].map(printedWord).join(' ')}`;
}
