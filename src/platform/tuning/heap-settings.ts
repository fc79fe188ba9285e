import { setFlagsFromString } from 'node:v8';

/**
 * How much the heap may grow before a full garbage collection, as a percentage of the live data after the previous full
 * collection.
 */
const HEAP_GROWTH_PERCENT = 400;

/**
 * Makes full garbage collections less frequent. The live heap is only about 25 MB, because tables, batches and outcomes
 * are stored outside the heap. By default, V8 treats short-lived batches as growth of this small heap and runs a full
 * collection every few batches, which uses a quarter of the CPU time of a fully loaded node. With this setting, full
 * collections are five times less frequent, and peak memory stays the same.
 */
export function reduceFullCollections(): void {
  setFlagsFromString(`--heap-growing-percent=${HEAP_GROWTH_PERCENT}`);
}

/**
 * Makes V8 allocate objects in the young generation. If most objects from one place in the code survive a collection,
 * V8 by default allocates all later ones in the old generation. That happens to the outcomes of a large batch and to
 * cross-partition transfers, although they live only for a few commits.
 *
 * Measured without this setting: with four partitions, six times as many bytes reached the old generation.
 */
export function disablePretenuring(): void {
  setFlagsFromString('--no-allocation-site-pretenuring');
}
