import { join } from 'node:path';
import { decodeBody, PeerBodyError } from '../../group/peers/peer-calls';
import { type FileSystem, readFileStart, replaceFile } from '../../platform/files';
import { VOTE_RECORD_SCHEMA, type VoteRecord } from '../membership/bootstrap-vote';

/**
 * The file that stores this node's vote on bootstrapping a cluster (`--bootstrap-expect`). The file is never deleted,
 * because a bootstrap member that missed the decision may ask for the vote much later.
 */
export const BOOTSTRAP_VOTE_FILE = 'founding.json';

/** Returns the vote. Returns undefined if this node never voted, and an error message if the file is corrupt. */
export async function loadVote(files: FileSystem, dataDir: string): Promise<VoteRecord | string | undefined> {
  const path = join(dataDir, BOOTSTRAP_VOTE_FILE);
  if (!(await files.exists(path))) return undefined;
  try {
    return decodeBody(VOTE_RECORD_SCHEMA, await readFileStart(files, path, Infinity));
  } catch (error) {
    if (error instanceof PeerBodyError) return `${path} is damaged: ${error.message}`;
    throw error;
  }
}

/** Resolves when the record is durable. */
export async function saveVote(files: FileSystem, dataDir: string, record: VoteRecord): Promise<void> {
  await replaceFile(files, join(dataDir, BOOTSTRAP_VOTE_FILE), Buffer.from(JSON.stringify(record)));
}
