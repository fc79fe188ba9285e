import { type ApiError, notFound } from '../errors';

/** Returns the error for an account that did not exist yet at the requested point in time. */
export function accountNotYetOpen(name: string, offset: number): ApiError {
  return notFound('ACCOUNT_NOT_FOUND', `The account ${JSON.stringify(name)} was not open yet at offset ${offset}.`);
}
