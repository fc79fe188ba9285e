/** The options that select the cluster to connect to and the credentials to use. */
import { type Command } from 'commander';
import {
  type ClientSettings,
  DEFAULT_ADDRESS,
  settingsWithOverrides,
  ENVIRONMENT_VARIABLES,
} from '../../client/settings';
import { type Context, type Environment } from '../../client/contexts';
import { definedFields } from '../../platform/values';

export interface ConnectOptions {
  readonly addr?: string;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly accessToken?: string;
  readonly accessTokenFile?: string;
  readonly context?: string;
}

export function addConnectOptions(program: Command): Command {
  program.option(
    '--addr <host:port,...>',
    `addresses of one or more servers; the rest of the cluster is discovered from them (default: ${ENVIRONMENT_VARIABLES.addr}, the context, or ${DEFAULT_ADDRESS})`,
  );
  return addCredentialOptions(program);
}

export function addCredentialOptions(program: Command): Command {
  return program
    .option(
      '--context <name>',
      `use the connection settings saved by "ledger context add" (${ENVIRONMENT_VARIABLES.context})`,
    )
    .option('--ca <file|system>', `CA certificate of the servers; enables TLS (${ENVIRONMENT_VARIABLES.caFile})`)
    .option('--cert <file>', `client certificate (${ENVIRONMENT_VARIABLES.certFile})`)
    .option('--key <file>', `private key for --cert (${ENVIRONMENT_VARIABLES.keyFile})`)
    .option(
      '--access-token <token>',
      `access key or JWT; other users of this machine may see it in the process list (${ENVIRONMENT_VARIABLES.accessToken})`,
    )
    .option(
      '--access-token-file <file>',
      `read the access key or JWT from a file (${ENVIRONMENT_VARIABLES.accessTokenFile})`,
    );
}

/** Returns only the settings given as command-line options, ignoring the environment and saved contexts. */
export function contextFromOptions({ accessToken, accessTokenFile, addr, ca, cert, key }: ConnectOptions): Context {
  return definedFields({ addr, caFile: ca, certFile: cert, keyFile: key, accessToken, accessTokenFile });
}

/** Merges the connection settings. Options override environment variables, which override the context. */
export function settingsOf(options: ConnectOptions, environment: Environment): ClientSettings {
  return settingsWithOverrides(contextFromOptions(options), { context: options.context, environment });
}
