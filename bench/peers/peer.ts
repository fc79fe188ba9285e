import { type LoadResult } from '../../src/bench/load/closed-loop';

export interface PeerOptions {
  readonly nodes: number;
  /** An empty folder for the peer's data. */
  readonly folder: string;
  /** The server executable. */
  readonly command: string;
  readonly signal: AbortSignal;
}

/** A cluster of another system, which runs the same load. */
export interface PeerCluster {
  run(inFlight: number, seconds: number): Promise<LoadResult>;
  close(): Promise<void>;
}

export interface Peer {
  /** The default server executable. */
  readonly command: string;
  /** The steps of our suite that the peer can be compared on, each with its name and number of concurrent callers. */
  readonly steps: readonly (readonly [name: string, inFlight: number])[];
  /** Starts nodes on free loopback ports, configured to sync to disk before they acknowledge a write. */
  start(options: PeerOptions): Promise<PeerCluster>;
}

/** The steps for a peer that accepts one value per call. */
export const SINGLE_STEPS = [
  ['transfers-1', 1],
  ['transfers-16', 16],
  ['transfers-256', 256],
] as const;

/** Size of a value, which is about the size of one transfer's record. */
export const VALUE_BYTES = 128;
