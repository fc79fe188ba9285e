/** The members of the cluster, as the APIs list them. */

export interface ServerView {
  /** Name of the node. */
  readonly id: string;
  readonly rpcAddr: string;
  readonly isLeader: boolean;
}

export interface MemberView {
  readonly name: string;
  readonly nodeId: string;
  readonly rpcAddr: string;
  readonly gossipAddr: string;
  readonly suffrage: 'voter' | 'learner' | 'none';
  readonly zone?: string | undefined;
  readonly liveness: 'alive' | 'suspect' | 'failed' | 'left' | 'unknown';
  readonly isLeader: boolean;
  /** URL of the node's web console, such as `http://10.0.0.1:8000`; undefined if unknown. */
  readonly pageUrl?: string | undefined;
}
