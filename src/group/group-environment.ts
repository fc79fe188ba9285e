import {
  systemClock,
  systemRandom,
  systemScheduler,
  type Clock,
  type Random,
  type Scheduler,
} from '../platform/environment';
import { upkeepTimers } from '../platform/upkeep-timers';
import { systemAfter, type After } from './change-signal';

/** The clock, timers and randomness of a node's Raft groups. The simulator gives each of its processes its own. */
export interface GroupEnvironment {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** Runs the work that is done about once a second. */
  readonly upkeep: Pick<Scheduler, 'every'>;
  readonly after: After;
  readonly random: Random;
}

export const systemEnvironment: GroupEnvironment = {
  clock: systemClock,
  scheduler: systemScheduler,
  upkeep: upkeepTimers,
  after: systemAfter,
  random: systemRandom,
};
