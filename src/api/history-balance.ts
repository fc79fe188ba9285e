import { type Fault, notFound } from './errors';

/** Returns the error for an account that did not exist yet at the requested point in time. */
export function notOpenThen(name: string, offset: number): Fault {
  return notFound('ACCOUNT_NOT_FOUND', `The account ${JSON.stringify(name)} was not open yet at offset ${offset}.`);
}
