import { type Caller } from './caller';

/** The access keys that the cluster has issued, with the names they were issued to. */
export interface AccessKeys {
  /** Returns the key's owner, or undefined if the key is unknown or has been revoked. */
  find(key: string): Caller | undefined;
}
