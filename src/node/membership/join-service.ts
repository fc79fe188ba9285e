import { z } from 'zod';
import { type IncomingCall, type PeerTransport, CallError } from '../../raft/transport';
import { RulesVersionError } from '../../ledger/rules-versions';
import { StartupError } from '../../platform/startup-error';
import { decodeBody, encodeJson, PEER_CALLS } from '../../group/peers/peer-calls';
import { isClusterId } from './bootstrap-plan';
import { decodeRequester, type Requester, type Introduction } from './introduction';

export interface Adoption {
  readonly clusterId: string;
  readonly partitions: number;
}

export interface NodeIdentity {
  readonly clusterId: string;
  readonly nodeId: string;
  readonly name: string;
  readonly rpcAddr: string;
  /** The newest rules version that this program supports. */
  readonly rulesVersion: number;
  /** See `--max-rules-version`. */
  readonly maxRulesVersion?: number | undefined;
  /** The URL of this node's console. See PeerDetails. */
  readonly pageUrl?: string | undefined;
  readonly zone?: string | undefined;
  /** Without this, a joining node of 0.8.0 takes this one for 0.7.0, and may refuse to serve. */
  readonly deniesByDefault?: true;
}

/**
 * Resolves to the reason why this node must not join a cluster, or to undefined if the node may join. If the promise
 * rejects, that aborts the node's startup.
 */
export type JoinCheck = (clusterId: string) => Promise<string | undefined>;

const ADDRESSEE_SCHEMA = z.object({ nodeId: z.string() });
const ADOPTION_SCHEMA = ADDRESSEE_SCHEMA.extend({ clusterId: z.string(), partitions: z.int() });
/** The body of a call that refuses this node. */
const REFUSAL_SCHEMA = ADDRESSEE_SCHEMA.extend({ reason: z.string(), requiredRules: z.int().optional() });

interface PendingJoin {
  readonly joinRefusal: JoinCheck;
  readonly resolve: (adoption: Adoption) => void;
  readonly reject: (error: unknown) => void;
}

export interface JoinServiceOptions {
  readonly identity: () => NodeIdentity;
  /** Makes the membership durable. This node responds to the leader only after that. */
  readonly save: (adoption: Adoption) => Promise<void>;
  /** Called when this node was removed from its cluster. */
  readonly onRemoved?: () => void;
  /** Returns additional fields for the introduction. */
  readonly introductionDetails?: (
    requester: Requester,
  ) => Pick<Introduction, 'begins' | 'isBeginning' | 'knowsAsker' | 'founding'>;
}

/**
 * Handles the peer calls that concern this node's membership. When a leader discovers a node that has no cluster, the
 * leader asks the node to identify itself, and then adopts or refuses the node.
 */
export class JoinService {
  private waiting: PendingJoin | undefined;
  private hasEnteredCluster = false;

  constructor(private readonly options: JoinServiceOptions) {}

  /** Registers the call handlers. */
  serve(transport: Pick<PeerTransport, 'handle'>): this {
    transport.handle(PEER_CALLS.identify, (call) => this.identify(call));
    transport.handle(PEER_CALLS.adopt, (call) => this.adopt(call));
    transport.handle(PEER_CALLS.refuse, (call) => this.refuse(call));
    transport.handle(PEER_CALLS.removed, (call) => this.removed(call));
    return this;
  }

  /**
   * Resolves when this node belongs to a cluster, because a leader adopted the node or because `enter` was called.
   * Rejects with StartupError if the cluster refuses this node.
   */
  waitForAdoption(joinRefusal: JoinCheck = () => Promise.resolve(undefined)): Promise<Adoption> {
    return new Promise((resolve, reject) => {
      this.waiting = { joinRefusal, resolve, reject };
    });
  }

  /**
   * Makes this node a member of a cluster, and calls `save` to make the membership durable. Returns false if this node
   * already belongs to a cluster or is not waiting to join one. Both joining and bootstrapping go through this method,
   * so that a node can never end up in two clusters.
   */
  async enter(adoption: Adoption, save: () => Promise<void>): Promise<boolean> {
    const { waiting } = this;
    if (!waiting || this.hasEnteredCluster) return false;
    this.hasEnteredCluster = true;
    try {
      await save();
    } catch (error) {
      // The disk failed. Abort the startup, and return an error to the leader.
      waiting.reject(error);
      throw error;
    }
    waiting.resolve(adoption);
    return true;
  }

  async identify({ body }: Pick<IncomingCall, 'body'>): Promise<Buffer> {
    const requester = decodeRequester(body);
    return encodeJson({ ...this.options.identity(), ...(requester && this.options.introductionDetails?.(requester)) });
  }

  async adopt(call: IncomingCall): Promise<Buffer> {
    const { nodeId, ...adoption } = decodeBody(ADOPTION_SCHEMA, call.body);
    this.checkAddressee(nodeId);
    if (!isClusterId(adoption.clusterId)) {
      throw refusal('CLUSTER_ID_INVALID', `"${adoption.clusterId}" is not the id of a cluster`);
    }
    // This is a retry from a leader that missed the first response.
    if (this.identity.clusterId === adoption.clusterId) return encodeJson({});
    await this.checkClusterAllowed(adoption.clusterId);
    if (!(await this.enter(adoption, () => this.options.save(adoption)))) throw this.notJoiningError();
    return encodeJson({});
  }

  async refuse(call: IncomingCall): Promise<Buffer> {
    const { nodeId, reason, requiredRules: required } = decodeBody(REFUSAL_SCHEMA, call.body);
    this.checkAddressee(nodeId);
    if (!this.waiting || this.hasEnteredCluster) return encodeJson({});
    await this.checkClusterAllowed(call.peer.clusterId);
    const cause =
      required === undefined
        ? undefined
        : new RulesVersionError(outdatedRulesMessage(required, this.identity.rulesVersion));
    this.waiting.reject(new StartupError(`the cluster refuses this node: ${cause?.message ?? reason}`, 2, { cause }));
    return encodeJson({});
  }

  /**
   * Handles the notice that this node was removed. No cluster check is needed, because the handshake has already
   * refused callers from other clusters.
   */
  async removed(call: IncomingCall): Promise<Buffer> {
    this.checkAddressee(decodeBody(ADDRESSEE_SCHEMA, call.body).nodeId);
    if (this.identity.clusterId === '') throw refusal('NOT_JOINING', 'this node belongs to no cluster');
    this.options.onRemoved?.();
    return encodeJson({});
  }

  private get identity(): NodeIdentity {
    return this.options.identity();
  }

  /**
   * Checks that the calling cluster is the one that this node was configured to join. Any cluster can call, but only
   * the configured cluster may adopt or refuse this node.
   */
  private async checkClusterAllowed(clusterId: string): Promise<void> {
    if (!this.waiting) throw this.notJoiningError();
    const { waiting } = this;
    const joinRefusal = await waiting.joinRefusal(clusterId).catch((error: unknown) => {
      waiting.reject(error);
      throw error;
    });
    if (joinRefusal !== undefined) throw refusal('NOT_TOLD_TO_JOIN', joinRefusal);
  }

  /** Checks that the call is meant for this node, and not for another node that had this address before. */
  private checkAddressee(nodeId: string): void {
    const ownId = this.identity.nodeId;
    if (nodeId !== ownId) throw refusal('NOT_ME', `this is node ${ownId}, not ${nodeId}`);
  }

  private notJoiningError(): CallError {
    const { clusterId } = this.identity;
    const reason =
      clusterId === '' ? 'this node is not looking for a cluster' : `this node belongs to cluster ${clusterId}`;
    return refusal('NOT_JOINING', `${reason} and joins no other`);
  }
}

function outdatedRulesMessage(required: number, supported: number): string {
  return (
    `it requires version ${required} of the rules of money, and this program knows them up to version ${supported}. ` +
    `Install a release that knows version ${required}, such as the one that the other nodes run`
  );
}

function refusal(reason: string, message: string): CallError {
  return new CallError('FAILED_PRECONDITION', reason, message, { sent: true });
}
