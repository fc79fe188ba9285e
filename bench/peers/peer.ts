import { type Load } from '../load/load';

/** The operations that systems are compared on. Each peer supports some of them. */
export type Operation = 'transaction' | 'balance' | 'write' | 'consume' | 'batch' | 'unary' | 'post' | 'get';

export interface PeerLoad {
  readonly operation: Operation;
  /** Number of concurrent callers. */
  readonly inFlight: number;
}

export interface PeerOptions {
  readonly nodes: number;
  readonly accounts: number;
  /** An empty folder for the peer's data. */
  readonly folder: string;
  /** The path of the server executable, if the peer has one. */
  readonly command: string;
  readonly signal: AbortSignal;
}

/** A running instance of another system. */
export interface PeerCluster {
  /** Creates the data that a load needs. */
  prepare(load: PeerLoad): Promise<Load>;
  close(): Promise<void>;
}

export interface Peer {
  /** Its name in the table. */
  readonly title: string;
  /** The name of the server executable, and the argument that makes it print its version. */
  readonly program?: { readonly name: string; readonly versionArgument: string };
  /** Starts the peer on free loopback ports, configured to sync to disk before it acknowledges a write. */
  start(options: PeerOptions): Promise<PeerCluster>;
}
