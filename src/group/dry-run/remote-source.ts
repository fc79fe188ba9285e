import { NodeError } from '../../errors/node-error';
import { type CallReplica } from '../queries/call-replica';
import { type RemoteDryRunSource } from './dry-run-source';

const CALL_TIMEOUT_MS = 30_000;

/** Captures the state of another node's replica. Rejects with a NodeError. */
export async function remoteDryRunSource(call: CallReplica, timeoutMs: number): Promise<RemoteDryRunSource> {
  const { number, hashSeed, archived: spilled, chain } = await call('beginCopy', [], timeoutMs);
  const nextPiece = (): Promise<Uint8Array | undefined> => call('copyPiece', [number], CALL_TIMEOUT_MS);
  async function* pieces(): AsyncGenerator<Uint8Array, void> {
    for (let piece = await nextPiece(); piece; piece = await nextPiece()) yield new Uint8Array(piece);
  }
  return {
    hashSeed,
    spilled,
    chain: new Uint8Array(chain),
    pieces: pieces(),
    lookUp: (ids) => call('archivedRows', [number, ids], CALL_TIMEOUT_MS),
    readRow: (row) => call('archivedRow', [number, row], CALL_TIMEOUT_MS),
    readExtras: (row) => call('archivedExtras', [number, row], CALL_TIMEOUT_MS),
    close: () => {
      call('endCopy', [number], CALL_TIMEOUT_MS).catch((error: unknown) => {
        // If this call is lost, the replica ends the copy after its idle timeout.
        if (!(error instanceof NodeError)) throw error;
      });
    },
  };
}
