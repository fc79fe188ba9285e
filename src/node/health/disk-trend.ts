import type { Finding } from './finding';

export const DISK_SAMPLE_INTERVAL_MS = 60_000;
const SAMPLES_PER_DAY = 1_440;
/** The middles of the first and the last ninth of a full history are a day apart, so the time of day has no effect. */
const MAX_SAMPLES = (9 * SAMPLES_PER_DAY) / 8;
const MIN_SAMPLES = 60;
const WARNING_DAYS = 14;

/** Estimates how fast the disk fills. */
export class DiskTrend {
  private readonly samples: number[] = [];

  /** Call this every DISK_SAMPLE_INTERVAL_MS. */
  add(freeBytes: number): void {
    if (!Number.isFinite(freeBytes)) return;
    if (this.samples.push(freeBytes) > MAX_SAMPLES) this.samples.shift();
  }

  /** Undefined during the first hour. Negative if the free space grows. */
  get bytesPerDay(): number | undefined {
    const { samples } = this;
    if (samples.length < MIN_SAMPLES) return undefined;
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

/** @param usableBytes the free space above the reserve at which writes stop */
export function* checkGrowth(bytesPerDay: number | undefined, usableBytes: number): Iterable<Finding> {
  if (bytesPerDay === undefined || bytesPerDay <= 0 || usableBytes <= 0) return;
  const days = usableBytes / bytesPerDay;
  if (days >= WARNING_DAYS) return;
  const time = days < 2 ? `${Math.ceil(24 * days)} h` : `${Math.floor(days)} days`;
  yield {
    cause: 'disk_filling',
    message: `At the recent rate of ${Math.ceil(bytesPerDay / 2 ** 20)} MiB a day, the disk will be full in about ${time}.`,
    advice: 'Enlarge the disk, or set --retention-bytes if the log is what grows. See docs/operations.md#sizing.',
  };
}
