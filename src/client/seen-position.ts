import { mergedToken } from '../placement/consistency-token';

/**
 * The length of a consistency token that has a single position, and the length of the token's prefix. The prefix
 * identifies the partition.
 */
const SINGLE_POSITION_TOKEN_LENGTH = 27;
const PARTITION_PREFIX_LENGTH = 5;

/**
 * Tracks the newest state that this client has seen. Within one partition, the response with the highest offset is the
 * newest, and the later response wins a tie. Offsets of different partitions are not comparable, so the newest position
 * of each partition is kept.
 */
export class SeenPosition {
  private offset = -2;
  /** The consistency token of the newest state. Empty until the first response. */
  token = '';

  readonly observe = (token: string, offset: number): void => {
    if (token === '') return;
    const combinedToken =
      this.token === '' || isSamePartition(token, this.token) ? undefined : mergedToken(this.token, token);
    if (combinedToken === undefined && offset < this.offset) return;
    this.token = combinedToken ?? token;
    this.offset = offset;
  };
}

function isSamePartition(firstToken: string, secondToken: string): boolean {
  return (
    firstToken.length === SINGLE_POSITION_TOKEN_LENGTH &&
    secondToken.length === SINGLE_POSITION_TOKEN_LENGTH &&
    firstToken.startsWith(secondToken.slice(0, PARTITION_PREFIX_LENGTH))
  );
}
