'use strict';

/** The type of the message with which a worker of jest reports its memory after each file. */
const MEMORY_MESSAGE = 4;

/**
 * Makes `workerIdleMemoryLimit` apply to a worker's resident memory instead of its heap. Buffers and WebAssembly that
 * tests leave behind add up to gigabytes, and starting a program copies the page tables of all that memory.
 * @returns {() => number} the bytes of the latest report
 */
function reportResidentMemory() {
  const { send } = process;
  let reported = 0;
  if (send !== undefined) {
    process.send = (message, ...rest) => {
      if (message[0] !== MEMORY_MESSAGE) return send.call(process, message, ...rest);
      reported = process.memoryUsage.rss();
      return send.call(process, [MEMORY_MESSAGE, reported], ...rest);
    };
  }
  return () => reported;
}

module.exports = { reportResidentMemory };
