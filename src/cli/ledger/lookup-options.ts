/** The options that page through the changes of a hold or the reversals of a transfer. */
import { type Command } from 'commander';
import { type GetTransferOptions } from '../../client';
import { wholeNumberParser } from './arguments';
import { addConsistencyOptions, type ConsistencyOptions, consistencyOf } from './consistency';

const MAX_PAGE_SIZE = 1000;

export interface LookupOptions extends ConsistencyOptions {
  readonly limit?: number;
  readonly pageToken?: string;
}

export function addLookupOptions(command: Command): Command {
  return addConsistencyOptions(command).option(
    '--limit <count>',
    'list only this many of the newest changes or reversals of a transfer',
    wholeNumberParser('--limit', 1, MAX_PAGE_SIZE),
  );
}

export function lookupOptionsOf(options: LookupOptions): GetTransferOptions {
  const { limit = 0, pageToken } = options;
  return { consistency: consistencyOf(options), pageSize: limit, ...(pageToken !== undefined && { pageToken }) };
}
