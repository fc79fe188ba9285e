/** `postMessage` and many task queues keep the stack of an error but not its fields, so a last line of the stack has them. */
const PREFIX = '\n    ledger-node: ';

export function keepInStack(error: Error, fields: Readonly<Record<string, string | undefined>>): void {
  // Formatting a stack is slow, and a batch fails with thousands of errors, so it is done only on demand.
  const origin = { name: error.name, message: error.message, stack: '' };
  Error.captureStackTrace(origin, error.constructor);
  let stack: string | undefined;
  Object.defineProperty(error, 'stack', {
    configurable: true,
    get: () => {
      const defined = Object.entries(fields).filter((field): field is [string, string] => field[1] !== undefined);
      return (stack ??= origin.stack + PREFIX + new URLSearchParams(defined).toString());
    },
    set: (text: string) => (stack = text),
  });
}

/** Returns no fields unless the stack is that of a LedgerError. */
export function fieldsInStack(stack: unknown): object {
  if (typeof stack !== 'string' || !stack.startsWith('LedgerError') || !stack.includes(PREFIX)) return {};
  const [line] = stack.slice(stack.lastIndexOf(PREFIX) + PREFIX.length).split('\n');
  const { code, reason, id, result, ...details } = Object.fromEntries(new URLSearchParams(line));
  return { code, reason, id, result, details };
}
