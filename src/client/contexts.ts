/**
 * A context is a named cluster with its credentials. Contexts are stored in a file in the user's configuration
 * directory.
 */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { type CredentialOptions } from './types';
import { invalidArgument } from './errors';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface Context extends CredentialOptions {
  /** Comma-separated list of `host:port` addresses. */
  readonly addr?: string;
}

export const CONTEXT_KEYS: readonly (keyof Context)[] = [
  'addr',
  'caFile',
  'certFile',
  'keyFile',
  'accessToken',
  'accessTokenFile',
];

export function contextsFile(environment: Environment): string {
  const { APPDATA, HOME, XDG_CONFIG_HOME } = environment;
  const folder = XDG_CONFIG_HOME || (process.platform === 'win32' && APPDATA) || join(HOME || homedir(), '.config');
  return join(folder, 'ledger-node', 'contexts.json');
}

/** Reads all contexts. Throws a LedgerError (INVALID_ARGUMENT) if the file is unreadable or corrupt. */
export function readContexts(environment: Environment): ReadonlyMap<string, Context> {
  const file = contextsFile(environment);
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return new Map();
    throw invalidArgument(`The contexts cannot be read: ${(error as Error).message}.`);
  }
  try {
    const content = JSON.parse(text) as Record<string, Record<string, unknown>>;
    return new Map(Object.entries(content).map(([name, context]) => [name, parseContext(context)]));
  } catch (error) {
    // Don't pass on the message of a syntax error: it quotes the file, which may contain an access token.
    const problem = (error as Error).name === 'SyntaxError' ? 'it is not valid JSON' : (error as Error).message;
    throw invalidArgument(`${file} is damaged: ${problem}. Correct it, or delete it.`);
  }
}

function parseContext(fields: Record<string, unknown>): Context {
  for (const [key, value] of Object.entries(fields)) {
    if (typeof value !== 'string') throw new Error(`"${key}" is not text`);
    if (!CONTEXT_KEYS.includes(key as keyof Context))
      throw new Error(`"${key}" is not known; the valid keys are ${CONTEXT_KEYS.join(', ')}`);
  }
  return fields;
}

/** Writes all contexts. The file is readable only by the user, because a context may contain an access token. */
export function writeContexts(environment: Environment, contexts: ReadonlyMap<string, Context>): void {
  const file = contextsFile(environment);
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  const text = `${JSON.stringify(Object.fromEntries(contexts), undefined, 2)}\n`;
  writeFileSync(`${file}.new`, text, { mode: 0o600, flush: true });
  renameSync(`${file}.new`, file);
}
