/**
 * A command or a node failed to start. The message is a single line for the operator. Exit code 2 means a usage error,
 * and 1 means any other problem.
 */
export class StartupError extends Error {
  override readonly name = 'StartupError';

  constructor(
    message: string,
    readonly exitCode: 1 | 2,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}
