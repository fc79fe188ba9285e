/** Reads a client's addresses and credentials from environment variables and named contexts. */
import { definedFields } from '../platform/values';
import { type Context, CONTEXT_KEYS, contextsFile, type Environment, readContexts } from './contexts';
import { type CredentialOptions } from './types';
import { invalidArgument } from './errors';

export const DEFAULT_ADDRESS = 'localhost:8300';
export const ENVIRONMENT_VARIABLES: Readonly<Record<keyof Context | 'context', string>> = {
  addr: 'LEDGER_ADDR',
  caFile: 'LEDGER_CA_FILE',
  certFile: 'LEDGER_CERT_FILE',
  keyFile: 'LEDGER_KEY_FILE',
  accessToken: 'LEDGER_ACCESS_TOKEN',
  accessTokenFile: 'LEDGER_ACCESS_TOKEN_FILE',
  context: 'LEDGER_CONTEXT',
};

export interface ClientSettings extends CredentialOptions {
  readonly addresses: readonly string[];
}

export interface SettingsOptions {
  /** Name of a context that was created with `ledger context add`. Default: `LEDGER_CONTEXT`. */
  readonly context?: string | undefined;
  /** The environment variables to read. Default: `process.env`. */
  readonly environment?: Environment;
}

/**
 * Builds the options for `LedgerClient.connect` from environment variables (`LEDGER_ADDR`, `LEDGER_CA_FILE`, …) and a
 * named context. A variable takes precedence over the context. Throws a LedgerError (INVALID_ARGUMENT) if a setting is
 * invalid.
 *
 * @example
 * const client = await LedgerClient.connect(clientSettings({ context: 'prod' }));
 */
export function clientSettings(options: SettingsOptions = {}): ClientSettings {
  return settingsWithOverrides({}, options);
}

/** Like `clientSettings`, for a CLI command. The command's flags, in `flags`, take precedence. */
export function settingsWithOverrides(
  flags: Context,
  { context: name, environment = process.env }: SettingsOptions,
): ClientSettings {
  const context = contextNamed(name ?? environmentValue(environment, 'context'), environment);
  const layers: readonly (readonly [sources: Readonly<Record<string, string>>, values: Context])[] = [
    [{ addr: '--addr' }, flags],
    [ENVIRONMENT_VARIABLES, Object.fromEntries(CONTEXT_KEYS.map((key) => [key, environmentValue(environment, key)]))],
    [{ addr: 'the context' }, context],
  ];
  const [sources, { addr }] = layers.find(([, values]) => values.addr !== undefined) ?? [{}, { addr: DEFAULT_ADDRESS }];
  const values = layers.map(([, layer]) => layer);
  const layerWithCertificate = values.find(({ certFile, keyFile }) => certFile !== undefined || keyFile !== undefined);
  const layerWithToken = values.find(
    ({ accessToken, accessTokenFile }) => accessToken !== undefined || accessTokenFile !== undefined,
  );
  const { caFile } = values.find((layer) => layer.caFile !== undefined) ?? {};
  const { certFile, keyFile } = layerWithCertificate ?? {};
  const { accessToken, accessTokenFile } = layerWithToken ?? {};
  const credentials = definedFields({ caFile, certFile, keyFile, accessToken, accessTokenFile });
  return { addresses: parseAddresses(sources['addr'] ?? '', addr ?? ''), ...credentials };
}

/** Returns the value of an environment variable. An empty variable counts as not set. */
function environmentValue(environment: Environment, name: keyof typeof ENVIRONMENT_VARIABLES): string | undefined {
  return environment[ENVIRONMENT_VARIABLES[name]]?.trim() || undefined;
}

function contextNamed(name: string | undefined, environment: Environment): Context {
  if (name === undefined) return {};
  const contexts = readContexts(environment);
  const namedContext = contexts.get(name);
  if (namedContext) return namedContext;
  const availableContextsText =
    contexts.size > 0 ? `There are ${[...contexts.keys()].join(', ')}.` : 'There is none yet.';
  throw invalidArgument(
    `No context is named "${name}" in ${contextsFile(environment)}. ${availableContextsText} Make it with: ledger context add ${name} --addr …`,
  );
}

/**
 * Parses a comma-separated list of addresses.
 * @param source where the text came from, for use in error messages
 */
export function parseAddresses(source: string, text: string): readonly string[] {
  const addresses = text
    .split(',')
    .map((address) => address.trim())
    .filter((address) => address !== '');
  if (addresses.length === 0) {
    throw invalidArgument(`${source}: it has no addresses; write host:port, such as ${DEFAULT_ADDRESS}`);
  }
  const invalidAddress = addresses.find((address) => !/^\S+:\d{1,5}$/.test(address));
  if (invalidAddress === undefined) return addresses;
  throw invalidArgument(
    `${source}: "${invalidAddress}" is not an address; write host:port, such as ${DEFAULT_ADDRESS}`,
  );
}
