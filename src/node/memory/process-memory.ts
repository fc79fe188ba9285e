import { totalmem } from 'node:os';
import { PerformanceObserver, constants } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { collectGarbage } from '../../platform/tuning/collect-garbage';
import { type Gauge, controlGroupMemory, enforcedLimit } from './control-group';

export interface MemoryUse extends Gauge {
  /** `process` is all resident memory, including the tables outside the heap. */
  readonly kind: 'heap' | 'process' | 'container';
}

/** Measures this process against each limit that would end it. */
export class ProcessMemory {
  private readonly heapLimit = oldGenerationLimit();
  /** The bytes of resident memory that the process may use. */
  readonly limit: number;
  private readonly isInContainer = controlGroupMemory() !== undefined;
  /** The heap after the last full collection. At other times, most of it may be garbage. */
  private liveHeap = 0;
  private observer: PerformanceObserver | undefined;

  constructor(maxBytes = Infinity) {
    this.limit = Math.min(maxBytes, enforcedLimit(), totalmem());
  }

  start(onCollection: () => void): void {
    this.observer = new PerformanceObserver((list) => {
      const entries: readonly { readonly entryType: string; readonly detail?: unknown }[] = list.getEntries();
      if (!entries.some(({ detail }) => (detail as { kind: number }).kind === constants.NODE_PERFORMANCE_GC_MAJOR))
        return;
      this.liveHeap = oldGenerationBytes();
      onCollection();
    });
    this.observer.observe({ entryTypes: ['gc'] });
  }

  stop(): void {
    this.observer?.disconnect();
  }

  collect(): void {
    collectGarbage();
    this.liveHeap = oldGenerationBytes();
  }

  measure(): MemoryUse[] {
    const container = this.isInContainer && controlGroupMemory();
    const uses: MemoryUse[] = [
      { kind: 'heap', used: this.liveHeap || oldGenerationBytes(), limit: this.heapLimit },
      { kind: 'process', used: process.memoryUsage.rss(), limit: this.limit },
    ];
    return container ? [...uses, { kind: 'container', ...container }] : uses;
  }
}

function oldGenerationBytes(): number {
  return getHeapSpaceStatistics().reduce(
    (sum, space) => sum + (space.space_name.startsWith('new_') ? 0 : space.space_used_size),
    0,
  );
}

/** V8 reports only the limit of both generations together, which is far too high for a small heap. */
function oldGenerationLimit(): number {
  const flags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ');
  const mebibytes = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]);
  return Math.min(getHeapStatistics().heap_size_limit, mebibytes * 2 ** 20 || Infinity);
}
