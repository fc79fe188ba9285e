/** Checks the values of command-line options. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { CommanderError } from 'commander';

export const EXIT_USAGE = 2;
const MIN_SECONDS = 0.1;
const MAX_SECONDS = 3_600;

export function usage(message: string): CommanderError {
  return new CommanderError(EXIT_USAGE, 'bench', message);
}

export function usageError(name: string, value: string, expected: string): CommanderError {
  return usage(`${name}: "${value}" is not ${expected}`);
}

export function parseInteger(name: string, value: string, low: number, high: number): number {
  const number = /^\d{1,9}$/.test(value) ? Number(value) : Number.NaN;
  if (number >= low && number <= high) return number;
  throw usageError(name, value, `a whole number from ${low} to ${high}`);
}

export function parseSeconds(name: string, value: string): number {
  const number = /^\d+(\.\d+)?$/.test(value) ? Number(value) : Number.NaN;
  if (number >= MIN_SECONDS && number <= MAX_SECONDS) return number;
  throw usageError(name, value, `a number of seconds from ${MIN_SECONDS} to ${MAX_SECONDS}`);
}

/** Parses a comma-separated list of known names. */
export function parseNames<Name extends string>(option: string, value: string, known: readonly Name[]): Name[] {
  return value.split(',').map((word) => {
    const name = known.find((candidate) => candidate === word.trim());
    if (name === undefined) throw usageError(option, word, `one of ${known.join(', ')}`);
    return name;
  });
}

/** Returns the `ledger-node` program of the built checkout that `--baseline` names. */
export function parseBaseline(folder: string | undefined): string | undefined {
  const program = folder === undefined ? undefined : resolve(folder, 'dist/cli/ledger-node.js');
  if (program === undefined || existsSync(program)) return program;
  throw usage(`--baseline: ${program} does not exist. Run npm run build in that checkout.`);
}
