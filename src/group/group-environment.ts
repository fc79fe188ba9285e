import { performance } from 'node:perf_hooks';
import {
  systemClock,
  systemRandom,
  systemScheduler,
  type Clock,
  type Random,
  type Scheduler,
} from '../platform/environment';
import { maintenanceTimers } from '../platform/maintenance-timers';
import { systemScheduleOnce, type ScheduleOnce } from '../platform/change-signal';

/**
 * The clock, timers and random source of a node's Raft groups. The simulator provides a separate one for each simulated
 * process.
 */
export interface GroupEnvironment {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** Schedules maintenance tasks, which run about once a second. */
  readonly maintenance: Pick<Scheduler, 'every'>;
  readonly after: ScheduleOnce;
  readonly random: Random;
  /** The total time for which the event loop has been working instead of waiting. */
  readonly busyMs?: () => number;
}

export const systemEnvironment: GroupEnvironment = {
  clock: systemClock,
  scheduler: systemScheduler,
  maintenance: maintenanceTimers,
  after: systemScheduleOnce,
  random: systemRandom,
  busyMs: () => performance.eventLoopUtilization().active,
};
