/** Runs a complete ledger in this process. See docs/embedded.md. */
export type { EmbeddedOptions } from './embedded-config';
export { type EmbeddedLedger, startLedger } from './embedded-ledger';
export * from '../client';
