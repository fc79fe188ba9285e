import { systemClock, type EventLog } from '../platform/environment';
import { repeatWithoutOverlap } from '../platform/maintenance-timers';
import { StartupError } from '../platform/startup-error';
import type { NodeBackend } from './backend/node-backend';
import { untilServed } from './calls-before-switch';
import type { ServingState } from './backend/serving-state';
import { type AccessKeys } from '../security/access-keys';
import { Admission } from '../security/admission';
import { Authentication } from '../security/authentication';
import { type IssuerOptions } from '../security/issuer-options';
import { type IssuerTokens } from '../security/issuer-tokens';
import { IssuedKeys } from '../security/issued-keys';
import { type AccessState, PolicyFreshness } from '../security/policy-freshness';
import { RESCUE_CALLER, withRescueKey } from '../security/rescue-key';
import { ClusterPolicy } from '../security/permissions/cluster-policy';
import { PolicyFiles } from '../security/permissions/policy-files';
import type { NodeCertificates } from './certificates';
import type { NodeConfig } from './config/node-config';
import { FIRST_GROUP } from './data/data-directory';
import { type AccessSettings, StoredAccess } from './stored-access';

/** Interval at which the policy files are reread. */
const RELOAD_INTERVAL_MS = 2_000;

export interface NodeAdmission {
  readonly admission: Admission;
  /** Stops watching the policy files. */
  stop(): void;
}

/**
 * Sets up authentication and authorization from the configuration. Rejects with a StartupError if a file cannot be
 * used.
 */
export async function openNodeAdmission(
  config: NodeConfig,
  { server }: NodeCertificates,
  { state: node, ledger }: Pick<NodeBackend, 'state' | 'ledger'>,
  allowsOnlyAdministration: () => boolean,
  events: EventLog,
): Promise<NodeAdmission> {
  const files = config.policyFiles && (await PolicyFiles.open(config.policyFiles, events));
  const policy = files ?? new ClusterPolicy(() => node.reader(FIRST_GROUP).accessPolicy(), events);
  const tokens = config.issuer && (await openTokens(config.issuer, events));
  const isRequired = (): boolean => requiresCredentials(config, node.reader(FIRST_GROUP));
  const freshness = new PolicyFreshness(accessState(node, isRequired), () => systemClock.monotonicMs());
  const keys = await openKeys(config, node, events);
  const methods = { tls: server !== undefined, acceptsCertificates: server?.material.ca !== undefined, tokens };
  const stored = new StoredAccess(() => node.runtime(FIRST_GROUP), events);
  const admission = new Admission({
    authentication: new Authentication({ ...methods, keys, isRequired }),
    storedAuthentication: async () => {
      const settings = await stored.read();
      if (!settings) return undefined;
      const issued = new IssuedKeys(() => settings);
      return new Authentication({
        ...methods,
        keys: {
          find: (key) => (keys.find(key) === RESCUE_CALLER ? RESCUE_CALLER : issued.find(key)),
          hasName: (name) => issued.hasName(name),
        },
        isRequired: () => requiresCredentials(config, settings) || isRequired(),
      });
    },
    policy: {
      permissions: () => policy.permissions(),
      ensureCaughtUp: () => freshness.ensureCaughtUp(),
      confirm: (timeoutMs) => freshness.confirm(timeoutMs),
      refresh: (timeoutMs) => {
        const before = metadataOf(node);
        return freshness.refresh(timeoutMs)?.then(() => metadataOf(node).some((value, i) => value !== before[i]));
      },
    },
    policyFile: config.policyFiles?.policy,
    hasPeerSeenCertificate: async (name) => (await node.parts?.hasPeerSeenCertificate?.(name)) === true,
    untilServed: (call) => untilServed(ledger.servedRules, call),
    allowsOnlyAdministration,
    clock: systemClock,
    log: events,
  });
  return { admission, stop: files ? repeatWithoutOverlap(RELOAD_INTERVAL_MS, () => files.refresh()) : () => undefined };
}

/**
 * Whether a node denies callers without credentials. It admits them only if it has no credentials of any kind. An operator
 * who turns on TLS expects protection, and without TLS, a node listens beyond loopback only with `--insecure`.
 */
function requiresCredentials(config: NodeConfig, stored: AccessSettings): boolean {
  const { serverTls, issuer, policyFiles, rescueKeyFile, insecure } = config;
  if (issuer || policyFiles || rescueKeyFile !== undefined) return true;
  if (serverTls && (serverTls.ca !== undefined || !insecure)) return true;
  return stored.accessPolicy() !== '' || stored.accessKeys().length > 0;
}

/**
 * Returns the state that holds the policy and the access keys. Both are stored in the first group, so the other
 * partitions do not have to be caught up.
 */
function accessState(node: ServingState, needsCredentials: () => boolean): AccessState {
  return {
    identity: () => node.reader(FIRST_GROUP),
    hasCaughtUp: () => node.hasCaughtUp(),
    isSecured: needsCredentials,
    leaderTerm: () => node.leaderTerm(),
    catchUp: (timeoutMs) => node.port(FIRST_GROUP).barrier({ level: 'LINEARIZABLE' }, timeoutMs),
  };
}

function metadataOf(node: ServingState): readonly unknown[] {
  const reader = node.reader(FIRST_GROUP);
  return [reader, reader.accessPolicy(), reader.rulesVersion(), reader.catalog.revision];
}

async function openKeys(
  { rescueKeyFile: file }: NodeConfig,
  node: ServingState,
  events: EventLog,
): Promise<AccessKeys> {
  const issuedKeys = new IssuedKeys(() => node.reader(FIRST_GROUP));
  if (file === undefined) return issuedKeys;
  const keys = await withRescueKey(issuedKeys, file);
  events.warn({ file }, 'the key in --rescue-key-file has the admin permission; remove the flag when you are done');
  return keys;
}

async function openTokens(issuer: IssuerOptions, events: EventLog): Promise<IssuerTokens> {
  // Load this module only if OIDC is configured, because loading it accounts for a tenth of a node's startup time.
  const { IssuerTokens } = await import('../security/issuer-tokens.js');
  const tokens = new IssuerTokens(issuer, events);
  try {
    await tokens.check();
  } catch (error) {
    throw new StartupError(`--oidc-keys ${issuer.keys}: ${(error as Error).message}`, 2);
  }
  return tokens;
}
