/** Estimates how long the disk, the memory and the fixed limits of the partitions last at the recent rate. */
import { PARTITION_LIMITS, type SizedPartition } from '../../group/partition-limits';
import { type RatedUse, roomOf } from '../memory/memory-monitor';
import type { Finding } from './finding';

export const ROOM_SAMPLE_INTERVAL_MS = 60_000;
const SAMPLES_PER_DAY = 1_440;
/** The middles of the first and the last ninth of a full history are a day apart, so the time of day has no effect. */
const MAX_SAMPLES = (9 * SAMPLES_PER_DAY) / 8;
const MIN_SAMPLES = 60;
const SECONDS_PER_DAY = 86_400;
/** A disk or a machine is soon enlarged, but the move to another cluster has to be planned. */
const WARNING_DAYS = { disk: 14, memory: 7, rows: 90 };

/** `rows` stands for all fixed limits of a partition. */
export type Resource = keyof typeof WARNING_DAYS;

/** Something that runs out. */
export interface Room {
  readonly resource: Resource;
  /** Identifies it among the rooms of a node, and begins the sentence about it. */
  readonly event: string;
  /** What is left before requests are refused, in bytes or in the unit of a limit. */
  readonly left: number;
  readonly unit: string;
  readonly advice: string;
}

export interface Forecast extends Room {
  readonly perDay: number;
  /** Infinity if the room does not shrink. */
  readonly seconds: number;
}

/** @param usableBytes the free space above the reserve at which writes stop */
export function diskRoom(usableBytes: number): Room {
  return {
    resource: 'disk',
    event: 'the disk will be full',
    left: usableBytes,
    unit: 'bytes',
    advice: 'Enlarge the disk, or set --retention-bytes if the log is what grows. See docs/sizing.md.',
  };
}

export function memoryRoom(use: RatedUse): Room {
  return {
    resource: 'memory',
    event: `the ${use.kind} memory will be full`,
    left: roomOf(use),
    unit: 'bytes',
    advice: 'Give the node more memory. See docs/recovery.md#memory-full.',
  };
}

export function partitionRooms(partition: number, { sizes }: SizedPartition): Room[] {
  return PARTITION_LIMITS.map(({ size, unit, full, advice }) => ({
    resource: 'rows',
    event: `partition ${partition} will reach its limit of ${full} ${unit}`,
    left: full - sizes[size],
    unit,
    advice,
  }));
}

export class TimeLeft {
  private trends = new Map<string, Trend>();

  constructor(private readonly rooms: () => readonly Room[]) {}

  /** Call this every ROOM_SAMPLE_INTERVAL_MS. */
  sample(): void {
    const { trends } = this;
    this.trends = new Map(this.rooms().map(({ event, left }) => [event, (trends.get(event) ?? new Trend()).add(left)]));
  }

  /** For each resource whose rate is known, the room that runs out first. */
  forecasts(): Forecast[] {
    const soonest = new Map<Resource, Forecast>();
    for (const room of this.rooms()) {
      // The caches of a node fill for hours after its start, which says nothing about the following days.
      const perDay = this.trends.get(room.event)?.perDay(room.resource === 'memory' ? MAX_SAMPLES : MIN_SAMPLES);
      if (perDay === undefined) continue;
      const seconds = room.left <= 0 ? 0 : (SECONDS_PER_DAY * room.left) / (perDay > 0 ? perDay : 0);
      if (seconds <= (soonest.get(room.resource)?.seconds ?? Infinity))
        soonest.set(room.resource, { perDay, seconds, ...room });
    }
    return [...soonest.values()];
  }
}

class Trend {
  private readonly samples: number[] = [];

  add(left: number): this {
    if (Number.isFinite(left) && this.samples.push(left) > MAX_SAMPLES) this.samples.shift();
    return this;
  }

  /** How fast the room shrinks. Negative if it grows. */
  perDay(minSamples: number): number | undefined {
    const { samples } = this;
    if (samples.length < minSamples) return undefined;
    const width = Math.floor(samples.length / 9);
    const half = Math.floor((samples.length - width) / 2);
    // Snapshots and merges need space only for a while, and retention frees it in steps, so the peaks are compared.
    const peakFrom = (start: number): number => Math.max(...samples.slice(start, start + width));
    const [first, middle, last] = [peakFrom(0), peakFrom(half), peakFrom(2 * half)];
    if (samples.length === MAX_SAMPLES) return first - last;
    // In less than a day, one import or one new segment would look like steady growth, so both halves must show it.
    return (Math.min(first - middle, middle - last) * SAMPLES_PER_DAY) / half;
  }
}

/** Other checks report a resource that has run out. */
export function* checkTimeLeft(forecasts: readonly Forecast[], ...resources: Resource[]): Iterable<Finding> {
  for (const { resource, event, unit, advice, perDay, seconds } of forecasts) {
    const days = seconds / SECONDS_PER_DAY;
    if (!resources.includes(resource) || days === 0 || days >= WARNING_DAYS[resource]) continue;
    const time = days < 2 ? `${Math.ceil(24 * days)} h` : `${Math.floor(days)} days`;
    const rate = unit === 'bytes' ? `${Math.ceil(perDay / 2 ** 20)} MiB` : Math.ceil(perDay);
    yield {
      cause: `${resource}_filling`,
      message: `At the recent rate of ${rate} a day, ${event} in about ${time}.`,
      advice,
    };
  }
}
