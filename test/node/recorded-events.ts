import type { EventLog } from '../../src/platform/environment';

export type Level = keyof EventLog;

export interface RecordedEvent {
  readonly level: Level;
  readonly fields: Readonly<Record<string, unknown>>;
  readonly message: string;
}

export interface RecordedEvents extends EventLog {
  readonly all: RecordedEvent[];
  of(level: Level): RecordedEvent[];
  /** Returns the messages of the errors that were logged in the `err` field. */
  errors(): string[];
}

/** Returns an event log that records all events. */
export function recordedEvents(): RecordedEvents {
  const all: RecordedEvent[] = [];
  const record =
    (level: Level) =>
    (fields: Readonly<Record<string, unknown>>, message: string): void => {
      all.push({ level, fields, message });
    };
  return {
    all,
    debug: record('debug'),
    info: record('info'),
    warn: record('warn'),
    error: record('error'),
    of: (level) => all.filter((event) => event.level === level),
    errors: () => all.flatMap(({ fields: { err } }) => (err instanceof Error ? [err.message] : [])),
  };
}

/** A `fatal` handler for tests, which throws instead of ending the process. */
export function notFatal(error: unknown): never {
  throw error;
}
