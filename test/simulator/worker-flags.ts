/** The options of Node.js for a process that runs many seeds. */
export const WORKER_FLAGS = [
  // Most objects live until a simulated timeout, which is too long for the usual young generation.
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  '--no-allocation-site-pretenuring',
  '--heap-growing-percent=400',
  // The other processors run other seeds.
  '--single-threaded-gc',
  '--no-incremental-marking',
  // Code that one seed does not need is needed by a later one.
  '--no-flush-bytecode',
  // Faults cause thousands of errors. The command that repeats a failed seed shows the stack.
  '--stack-trace-limit=0',
];
