/** Derives the timing and the limits of a group's replica from the node's configuration. */
import {
  DEFAULT_REPLICA_LIMITS,
  type ReplicaOptions,
  type ReplicaTiming,
  type SharedQueue,
} from '../raft/replica/replica-options';

/** The part of GroupOptions that the settings depend on. */
interface GroupDescription {
  readonly config: {
    readonly catchUpBytes: number;
    readonly heartbeatInterval: number;
    readonly electionTimeout: readonly [number, number];
  };
  readonly sharedQueue?: SharedQueue | undefined;
}

const HEARTBEAT_TICKS = 5;
/**
 * Idle time after which a group becomes quiescent. Waking up has a cost, so a short gap between calls should not make
 * the group quiescent.
 */
const QUIESCE_AFTER_MS = 3_000;

export function replicaSettingsOf({
  config,
  sharedQueue,
}: GroupDescription): Pick<ReplicaOptions, 'timing' | 'limits'> {
  return {
    timing: timingOf(config),
    limits: { ...DEFAULT_REPLICA_LIMITS, catchUpBytes: config.catchUpBytes, sharedQueue },
  };
}

/** Converts the configured intervals to ticks. A heartbeat interval is HEARTBEAT_TICKS ticks. */
function timingOf({ heartbeatInterval, electionTimeout }: GroupDescription['config']): ReplicaTiming {
  const tickMs = heartbeatInterval / HEARTBEAT_TICKS;
  const [low, high] = electionTimeout;
  const minTicks = Math.max(HEARTBEAT_TICKS + 1, Math.round(low / tickMs));
  return {
    tickMs,
    heartbeatTicks: HEARTBEAT_TICKS,
    quiesceTicks: Math.ceil(QUIESCE_AFTER_MS / tickMs),
    electionTicks: [minTicks, Math.max(minTicks + 1, Math.round(high / tickMs))],
  };
}
