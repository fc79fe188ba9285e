import { readFileSync } from 'node:fs';
import { LineCounter, parse, YAMLError } from 'yaml';
import { reasonOf } from '../../platform/error-text';
import { OPTIONS, environmentName, type OptionSpec } from './option-table';
import type { RawOptions } from './node-config';
import { OptionError } from './units';

const MAX_CONFIG_FILE_BYTES = 1 << 20;
const optionsByName = new Map(OPTIONS.map((option) => [option.name, option]));

/**
 * Merges all sources of settings. In order of precedence, they are flags, the environment, the configuration file and
 * the defaults. If an option is unknown, has the wrong type or is not implemented, throws an `OptionError` that says
 * where the option was set.
 */
export function mergeSources(
  flags: RawOptions,
  environment: Readonly<Record<string, string | undefined>>,
  file: string | undefined,
): RawOptions {
  const merged: Record<string, string | boolean> = {};
  for (const option of OPTIONS) if (option.default !== undefined) merged[option.name] = option.default;
  if (file !== undefined) Object.assign(merged, readFile(file));
  Object.assign(merged, readEnvironment(environment));
  for (const [name, value] of Object.entries(flags)) {
    requireSupportedOption(name, `--${name}`);
    merged[name] = value;
  }
  return merged;
}

function requireSupportedOption(name: string, location: string): OptionSpec {
  const option = optionsByName.get(name);
  if (!option) throw new OptionError(`${location}: unknown option; see ledger-node --help`);
  if (option.notImplemented !== undefined) throw new OptionError(`${location}: ${option.notImplemented}`);
  return option;
}

function readEnvironment(environment: Readonly<Record<string, string | undefined>>): RawOptions {
  const foundOptions: Record<string, string | boolean> = {};
  for (const option of OPTIONS) {
    const variable = environmentName(option.name);
    const text = environment[variable];
    if (text === undefined || text === '') continue;
    requireSupportedOption(option.name, variable);
    foundOptions[option.name] = option.kind === 'switch' ? toBoolean(text, variable) : text;
  }
  const validNames = new Set([
    ...OPTIONS.map((option) => environmentName(option.name)),
    environmentName('config-file'),
  ]);
  for (const variable of Object.keys(environment)) {
    if (
      variable.startsWith('LEDGER_NODE_') &&
      !validNames.has(variable) &&
      !isServiceLink(variable, environment[variable])
    ) {
      throw new OptionError(`${variable}: unknown option in the environment; see ledger-node --help`);
    }
  }
  return foundOptions;
}

/**
 * Whether an environment variable was set by Kubernetes for a Service. Kubernetes gives every pod environment variables
 * for the Services in its namespace. The variables for a Service named `ledger-node` look like this program's options:
 * LEDGER_NODE_SERVICE_HOST, LEDGER_NODE_PORT=tcp://10.96.0.7:8300, LEDGER_NODE_HTTP_PORT_8000_TCP_ADDR.
 */
function isServiceLink(variable: string, text = ''): boolean {
  return (
    /_SERVICE_(HOST|PORT(_[A-Z0-9_]+)?)$/.test(variable) ||
    /_PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$/.test(variable) ||
    (variable.endsWith('_PORT') && /^(tcp|udp|sctp):\/\//.test(text))
  );
}

function toBoolean(text: string, location: string): boolean {
  if (/^(1|true|yes|on)$/i.test(text)) return true;
  if (/^(0|false|no|off)$/i.test(text)) return false;
  throw new OptionError(`${location}: "${text}" is neither true nor false`);
}

function readFile(file: string): RawOptions {
  let content: unknown;
  try {
    const text = readFileSync(file, 'utf8');
    if (text.length > MAX_CONFIG_FILE_BYTES) throw new Error('it is larger than 1 MiB');
    content = parseYaml(text);
  } catch (error) {
    throw new OptionError(`--config-file ${file}: cannot be read: ${reasonOf(error)}`);
  }
  if (content === null || content === undefined) return {};
  if (typeof content !== 'object' || Array.isArray(content)) {
    throw new OptionError(`--config-file ${file}: expected keys with values, such as "node-name: node-1"`);
  }
  const foundOptions: Record<string, string | boolean> = {};
  for (const [key, value] of Object.entries(content)) {
    const name = key.replaceAll('_', '-');
    const option = requireSupportedOption(name, `${file}: ${key}`);
    foundOptions[name] = fileValue(option, value, `${file}: ${key}`);
  }
  return foundOptions;
}

/**
 * Parses YAML. The parser's own errors and warnings are replaced, because they quote the file, which may contain the
 * database password.
 */
function parseYaml(text: string): unknown {
  const lineCounter = new LineCounter();
  try {
    return parse(text, { lineCounter, prettyErrors: false });
  } catch (error) {
    if (!(error instanceof YAMLError)) throw error;
    const { line, col } = lineCounter.linePos(error.pos[0]);
    const problem = error.code.toLowerCase().replaceAll('_', ' ');
    throw new OptionError(`it is not valid YAML at line ${line}, column ${col} (${problem})`);
  }
}

function fileValue(option: OptionSpec, value: unknown, location: string): string | boolean {
  if (option.kind === 'switch') {
    if (typeof value === 'boolean') return value;
    throw new OptionError(`${location}: expected true or false`);
  }
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return String(value);
  // In YAML 1.1 an unquoted `off` means false.
  if (value === false) return 'off';
  if (Array.isArray(value) && value.every((item) => typeof item === 'string')) return value.join(',');
  throw new OptionError(`${location}: expected a text or a number`);
}
