import type { LedgerReader } from '../ledger/reader';
import type { Continuation } from '../proof/consistency-proof';
import type { SignedHead } from '../proof/signed-head';
import type { ProofKind, TransferProof } from '../proof/transfer-proof';
import type { GroupRuntime } from './group-runtime';
import {
  type Committed,
  type Consistency,
  type GroupPort,
  type NodePosition,
  type RecordPage,
  type SubmitRequest,
} from './node-port';
import type { HistorySubject } from './last-changes';
import type { Quarantine } from './integrity/quarantine';
import { encodeToken } from '../placement/consistency-token';
import type { CallReplica } from './queries/call-replica';
import { callDirectly, type ReplicaCalls } from './queries/replica-calls';
import { type Deadline } from '../platform/deadline';

/** The parts of a group that serve requests. */
export interface ServingGroup extends Pick<
  GroupRuntime,
  'machine' | 'writes' | 'barrier' | 'records' | 'replica' | 'contact' | 'droppedUntil'
> {
  /** Blocks all requests if this node's state has diverged from that of its peers. */
  readonly quarantine?: Quarantine;
  readonly calls: ReplicaCalls;
}

interface LocalGroupOptions {
  readonly group: number;
  readonly clusterId: () => string;
  /** Returns the group if it is serving requests. Otherwise throws a NodeError with the reason. */
  readonly running: () => ServingGroup;
  /** Returns the group once it is open, even if it is not serving requests yet. */
  readonly open: () => ServingGroup | undefined;
  /** The empty state that readers see before the group is open. */
  readonly emptyReader: LedgerReader;
}

/** A group whose log and state are on this node. */
export class LocalGroup implements GroupPort {
  private lastToken: { readonly clusterId: string; readonly index: number; readonly token: string } | undefined;

  constructor(private readonly options: LocalGroupOptions) {}

  get reader(): LedgerReader {
    return this.options.open()?.machine.reader ?? this.options.emptyReader;
  }

  submit(request: SubmitRequest, deadline: Deadline): Promise<Committed> {
    return this.options.running().writes.submit(request, deadline);
  }

  runDryRun<T>(work: (apply: (chunk: Buffer) => Buffer) => T): T {
    const { machine, replica } = this.options.running();
    return machine.runDryRun(replica.logMicros(), work);
  }

  barrier(consistency: Consistency, timeoutMs: number): Promise<void> {
    return this.options.running().barrier.wait(consistency, timeoutMs);
  }

  position(): NodePosition {
    const group = this.options.open();
    const index = group?.replica.appliedIndex ?? 0;
    return { appliedIndex: index, offset: (group?.machine.nextOffset ?? 0) - 1, token: this.tokenFor(index) };
  }

  tokenFor(index: number): string {
    const clusterId = this.options.clusterId();
    // The last token is cached, because the calls of one batch usually ask for the same token.
    if (this.lastToken?.index !== index || this.lastToken.clusterId !== clusterId) {
      this.lastToken = { clusterId, index, token: encodeToken(clusterId, { group: this.options.group, index }) };
    }
    return this.lastToken.token;
  }

  lastChange(subject: HistorySubject): number {
    return this.options.open()?.machine.lastChange(subject) ?? Infinity;
  }

  readRecords(from: number, maxBytes: number, timeoutMs: number, decodesLegs?: boolean): Promise<RecordPage> {
    return this.options.running().records.page(from, maxBytes, timeoutMs, decodesLegs);
  }

  findRecords(from: number, to: number, isWanted: (account: string) => boolean): Promise<number[] | undefined> {
    return this.options.running().records.find(from, to, isWanted);
  }

  async waitForOffset(offset: number, signal: AbortSignal): Promise<void> {
    const { machine, replica, contact } = this.options.running();
    if (machine.nextOffset > offset) return;
    const hasRecord = (): boolean => machine.nextOffset > offset || this.options.running().machine.nextOffset > offset;
    await replica.awaitingCommits(() => contact.until(hasRecord, signal));
  }

  async whileInContact(signal: AbortSignal): Promise<void> {
    await this.options.running().contact.until(() => signal.aborted, signal);
  }

  droppedUntil(): number {
    return this.options.running().droppedUntil;
  }

  async leaderOffset(timeoutMs: number): Promise<number> {
    await this.barrier({ level: 'LINEARIZABLE' }, timeoutMs);
    return this.options.running().machine.nextOffset;
  }

  leaderId(): string {
    return this.options.open()?.replica.leaderId ?? '';
  }

  async withReplica<T>(timeoutMs: number, work: (call: CallReplica, timeoutMs: number) => Promise<T>): Promise<T> {
    return work(callDirectly(this.options.running().calls), timeoutMs);
  }

  head(): SignedHead {
    return this.options.running().calls.head();
  }

  prove(id: string, offset: number, kind: ProofKind): Promise<TransferProof> {
    return this.options.running().calls.prove(id, offset, kind);
  }

  checkpoint(): string {
    return this.options.running().calls.checkpoint();
  }

  continuation(from: number, to: number): Promise<Continuation> {
    return this.options.running().calls.continuation(from, to);
  }
}
