import { asError } from './error-text';

/**
 * The result of one of several calls that are handled together: its value, or the error of that call alone. It is a
 * promise, which never rejects, if the call takes longer than the others.
 */
export type Answer<T> = T | Error | Promise<T | Error>;

/** Continues a call that has succeeded so far. If `next` throws or rejects, only this call fails. */
export function mapAnswer<T, R>(answer: Answer<T>, next: (value: T) => Answer<R>): Answer<R> {
  if (answer instanceof Error) return answer;
  if (answer instanceof Promise) return answer.then((late: T | Error) => mapAnswer<T, R>(late, next));
  try {
    const result = next(answer);
    return result instanceof Promise ? result.catch(asError) : result;
  } catch (error) {
    return asError(error);
  }
}

/** Returns the value of a list of one, or throws its error. */
export function onlyAnswer<T>([answer]: readonly Answer<T>[]): T | Promise<T> {
  if (answer instanceof Promise) return answer.then((late: T | Error) => onlyAnswer<T>([late]));
  if (answer instanceof Error) throw answer;
  return answer as T;
}
