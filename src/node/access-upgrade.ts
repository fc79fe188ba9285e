/**
 * Stops a rollout at its first node if this release would deny callers whom release 0.7.0 accepted. The check passes once for
 * each data directory. A directory that this release has created needs none, unless its node joins an earlier release or
 * its data comes from one.
 */
import type { Gossip } from '../discovery/gossip';
import { isLive } from '../discovery/member';
import type { GroupRuntime } from '../group/group-runtime';
import { decodeJson, encodeJson, PEER_CALLS } from '../group/peers/peer-calls';
import { type EventLog, systemClock } from '../platform/environment';
import { StartupError } from '../platform/startup-error';
import { sleep } from '../platform/waiting';
import { StableStoreError } from '../raft/stable';
import { CallError, type PeerTransport } from '../raft/transport';
import { ClusterPolicy } from '../security/permissions/cluster-policy';
import { PolicyFiles } from '../security/permissions/policy-files';
import { RefusedError } from '../security/refused';
import { type AccessSetup, newDenials } from '../security/stricter-access';
import { requiresCredentials } from './admission';
import type { NodeConfig } from './config/node-config';
import type { DataDirectory } from './data/data-directory';
import { type AccessSettings, hasJoined, scanAccess } from './stored-access';

export interface AccessUpgrade {
  readonly config: NodeConfig;
  readonly data: DataDirectory;
  /** Group 0, which stores the policy and the access keys. */
  readonly group: GroupRuntime;
  readonly events: EventLog;
  /** Ends the check without a result. */
  readonly signal: AbortSignal;
}

/** How long a node tries to catch up before it judges by its own log. */
const CATCH_UP_TIMEOUT_MS = 20_000;
const CALL_TIMEOUT_MS = 2_000;
const POLL_INTERVAL_MS = 250;
const USAGE_EXIT_CODE = 2;
/** The node's own policy source logs the same events. */
const UNLOGGED = { info: (): void => undefined, warn: (): void => undefined };

/** Makes the check due on a node that has just joined, if another member runs an earlier release. */
export async function noteEarlierMembers(
  data: DataDirectory,
  gossip: Pick<Gossip, 'members'>,
  transport: Pick<PeerTransport, 'callAddress'>,
  events: EventLog,
): Promise<void> {
  const isEarlier = async (address: string): Promise<boolean> => {
    try {
      const options = { timeoutMs: CALL_TIMEOUT_MS };
      const { body } = await transport.callAddress(address, PEER_CALLS.identify, encodeJson({}), options);
      return decodeJson(body)['deniesByDefault'] !== true;
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      events.debug({ address, err: error }, 'a member did not say whether it denies access by default');
      return false;
    }
  };
  const members = gossip
    .members()
    .filter(({ state, tags }) => isLive(state) && tags.clusterId === data.clusterId && tags.nodeId !== data.nodeId);
  const answers = await Promise.all(members.map(({ tags }) => isEarlier(tags.rpcAddr)));
  if (answers.includes(true)) await data.stable.saveAccessChecked(false);
}

/** Resolves when the node may serve, or on `signal`. Rejects with a StartupError that says what to do. */
export async function checkAccessUpgrade(upgrade: AccessUpgrade): Promise<void> {
  const { config, data, events, signal } = upgrade;
  if (!config.acceptAccessChanges) await untilNobodyIsDenied(upgrade);
  if (signal.aborted) return;
  try {
    await data.stable.saveAccessChecked(true);
  } catch (error) {
    if (!(error instanceof StableStoreError) || error.code !== 'DISK_FULL') throw error;
    events.warn({}, 'the disk is full, so the next start repeats the check of who would be denied');
  }
}

async function untilNobodyIsDenied(upgrade: AccessUpgrade): Promise<void> {
  const { group, events, signal } = upgrade;
  // The policy and the keys may have changed while this node was down. A node that expects to serve asks only briefly.
  if (hasJoined(group) && (await findDenials(upgrade)).length === 0) {
    await tryToCatchUp(upgrade, CALL_TIMEOUT_MS);
    if ((await findDenials(upgrade)).length === 0) return;
  }
  let lastReport = '';
  while (!signal.aborted) {
    await tryToCatchUp(upgrade, CATCH_UP_TIMEOUT_MS);
    if (hasJoined(group)) {
      const denials = await findDenials(upgrade);
      if (denials.length === 0) return;
      const report = reportOf(denials);
      const { voters } = group.replica.status().configuration;
      const isOnlyVoter = voters.length === 1 && voters[0] === group.replica.id;
      if (isOnlyVoter || voters.length > 2) throw new StartupError(report, USAGE_EXIT_CODE);
      // Without this node's vote, the other node could neither serve nor store a new policy.
      if (report !== lastReport) events.error({}, `${report}. Until then, this node only votes.`);
      lastReport = report;
    }
    await sleep(POLL_INTERVAL_MS, signal);
  }
}

async function tryToCatchUp({ group, events, signal }: AccessUpgrade, timeoutMs: number): Promise<void> {
  const deadline = systemClock.monotonicMs() + timeoutMs;
  while (!signal.aborted) {
    try {
      await group.replica.linearizable(CALL_TIMEOUT_MS);
      return;
    } catch (error) {
      if (systemClock.monotonicMs() >= deadline)
        return events.warn(
          { err: error },
          'this node has not caught up, so it may not know the newest policy and keys',
        );
      await sleep(POLL_INTERVAL_MS, signal);
    }
  }
}

async function findDenials({ config, group }: AccessUpgrade): Promise<string[]> {
  const stored = await scanAccess(group);
  const source = config.policyFiles
    ? await PolicyFiles.open(config.policyFiles, UNLOGGED)
    : new ClusterPolicy(() => stored.accessPolicy(), UNLOGGED);
  try {
    return newDenials({ ...setupOf(config, stored), policy: source.permissions()?.policy });
  } catch (error) {
    // Under an unusable policy, the earlier release denied everybody too.
    if (error instanceof RefusedError) return [];
    throw error;
  }
}

function setupOf(config: NodeConfig, stored: AccessSettings): Omit<AccessSetup, 'policy'> {
  const { issuer, serverTls, httpAllowedHosts } = config;
  // A node that asks for no certificates got its certificate-bound tokens, if any, through a proxy.
  const hasProxy = httpAllowedHosts.length > 0 || serverTls?.ca === undefined;
  return {
    keyNames: stored.accessKeys().map(({ name }) => name),
    acceptsCertificates: serverTls?.ca !== undefined,
    isOpen: !requiresCredentials(config, stored),
    issuer: issuer && {
      subjectPrefix: issuer.subjectPrefix,
      hasUndeclaredProxy: hasProxy && issuer.bindingCheckedBy === undefined,
    },
  };
}

function reportOf(denials: readonly string[]): string {
  return [
    'this release may deny callers whom the previous one accepted, so this node does not serve:',
    ...denials.map((denial, i) => `(${i + 1}) ${denial}`),
    'Make such changes with "ledger token" and "ledger policy set" on a node of the previous release, or give the policy in ' +
      '--acl-policy-file. If no caller that you need is affected, start this node once with --accept-access-changes. ' +
      'See "Access" in docs/upgrading.md',
  ].join(' ');
}
