import type { Configuration, CoreStatus, Entry, HardState, LogPosition, Message, NodeId } from '../../src/raft/core';
import { readHeader } from '../../src/log/batch';
import type { SegmentedLog } from '../../src/log/segmented-log';
import { AnswerChecks } from './answer-checks';
import { CommitChecks } from './commit-checks';
import type { CommittedHistory } from './committed-history';
import type { GroupMember } from './group-member';
import type { MembershipChecks } from './membership-checks';
import { violated } from './violation';

/** The values observed so far in one process. None of them may decrease during its lifetime. */
interface Seen {
  readonly replica: object;
  term: number;
  commit: number;
  applied: number;
  /** While the process is the leader: its term and its last log index. */
  leads: { readonly term: number; lastIndex: number } | undefined;
}

/** The state that a process recovered from its disk. */
export interface Opened {
  /** The end of its log. */
  readonly end: LogPosition;
  readonly hardState: HardState;
  /** The process may have acknowledged entries up to this position that it no longer has. */
  readonly mayHaveLost: LogPosition | undefined;
}

const HASH_AT = 128;
const HASH_END = 160;
/** Number of most recent committed entries that are checked in the log of every new leader. */
const COMPARED_ENTRIES = 64;

/** Checks the safety properties of Raft (figure 3 of the paper) across all nodes. */
export class RaftChecks {
  private readonly leaders = new Map<number, NodeId>();
  private readonly votes = new Map<string, NodeId>();
  /** For each voter, the latest vote that it has sent, either in its own vote request or in a response. */
  private readonly told = new Map<NodeId, HardState>();
  private readonly entries = new Map<string, string>();
  private readonly seen = new Map<GroupMember, Seen>();
  /**
   * The position up to which each node has told a leader that its log is durable. It is lowered if the tail of the log
   * is replaced.
   */
  private readonly acknowledged = new Map<NodeId, { readonly index: number; readonly term: number | undefined }>();
  private readonly commits = new CommitChecks();
  private readonly answers = new AnswerChecks();
  elections = 0;

  constructor(
    private readonly committed: CommittedHistory,
    private readonly membership: MembershipChecks,
    private readonly nameOf: (id: NodeId) => string,
  ) {}

  /** Checks that an outgoing message is consistent with all messages that any node has sent before. */
  sent(message: Message, sender: GroupMember | undefined): void {
    this.answers.sent(message);
    // Record this now, because the message is delivered even if the sender crashes in the same step.
    if (message.type === 'appendResp' && sender) this.commits.acknowledging(sender);
    if (message.type === 'voteResp' && !message.reject) this.tells(message.from, message.term, message.to);
    if (message.type === 'vote') this.tells(message.from, message.term, message.from);
    if (message.type === 'append') for (const entry of message.entries) this.entrySeen(entry);
    if (message.type === 'appendResp' && !message.reject) {
      const { from, index, term } = message;
      // A slow disk may delay a response to the leader of an earlier term, and the entries may have been replaced
      // since.
      const isLate = term < (sender?.running?.replica.status().term ?? term);
      if (!isLate && index > this.acknowledgedBy(from)) this.acknowledged.set(from, { index, term: undefined });
    }
  }

  /**
   * Checks the log end, term and vote that a process has recovered from its disk. It must not have lost anything that
   * it acknowledged, or forgotten its vote.
   * @param hurt true if data loss was injected into its disk; the loss is then excused, but the process must detect it
   */
  opened(node: GroupMember, { end, hardState: { term, vote }, mayHaveLost }: Opened, hurt: boolean): void {
    const acknowledged = this.acknowledgedBy(node.id);
    if (hurt) {
      this.acknowledged.delete(node.id);
      // Nothing was acknowledged in a term later than the one on disk. So if a peer has repaired the log with a
      // committed entry of a later term, the lost entries had already been replaced elsewhere.
      const isReplaced = end.term > term;
      if (end.index < acknowledged && !mayHaveLost && !isReplaced)
        violated(
          'a loss is remembered',
          `${node.name} has acknowledged entry ${acknowledged}, its log ends at ${end.index}, and it does not know of a loss`,
        );
    } else if (end.index < acknowledged) {
      violated('durability', `${node.name} has acknowledged entry ${acknowledged}, and its log ends at ${end.index}`);
    }
    const told = this.told.get(node.id);
    // Entries of a term can become durable before the term itself does. In that case the node has not voted in that
    // term.
    const known = end.term > term ? { term: end.term, vote: '' } : { term, vote };
    if (!told || known.term > told.term || (known.term === told.term && known.vote === told.vote)) return;
    const { name } = node;
    violated(
      'votes are remembered',
      `${name} has voted for ${told.vote} in term ${told.term}, and knows of ${term} ${vote}`,
    );
  }

  /** Called when a node has closed the group because it is no longer a member. It may now delete its log. */
  closed({ id }: GroupMember): void {
    this.acknowledged.delete(id);
  }

  /** Checks a node after an event has occurred on it. */
  look(node: GroupMember, status: CoreStatus): void {
    const { running } = node;
    if (!running) return;
    this.commits.look(node, status);
    this.answers.look(node, status);
    const { replica } = running;
    const { term, commit, lastIndex, role } = status;
    const applied = replica.appliedIndex;
    this.forgetReplaced(node.id, running.storage.log);
    let seen = this.seen.get(node);
    if (seen?.replica !== replica) {
      seen = { replica, term, commit, applied, leads: undefined };
      this.seen.set(node, seen);
    }
    if (term < seen.term) violated('monotonic term', `${node.name} went from term ${seen.term} to ${term}`);
    if (commit < seen.commit) violated('monotonic commit', `${node.name} went from ${seen.commit} to ${commit}`);
    if (applied < seen.applied) violated('monotonic apply', `${node.name} went from ${seen.applied} to ${applied}`);
    // During a snapshot installation, the applied state is ahead of the Raft core's commit index.
    if (applied > commit && !status.installingSnapshot) {
      violated('applied is committed', `${node.name} has applied ${applied} and committed ${commit}`);
    }
    seen.term = term;
    seen.commit = commit;
    seen.applied = applied;
    if (role !== 'leader') seen.leads = undefined;
    else this.lookAtLeader(node, seen, term, lastIndex);
    this.membership.look(node, status);
  }

  private acknowledgedBy(id: NodeId): number {
    return this.acknowledged.get(id)?.index ?? 0;
  }

  /** Forgets acknowledged entries that a later leader has replaced. Their replacements may not be durable yet. */
  private forgetReplaced(id: NodeId, log: SegmentedLog): void {
    const last = this.acknowledged.get(id);
    if (!last || last.index < log.firstIndex) return;
    const here = log.termAt(last.index);
    if (here === last.term && here !== undefined) return;
    const index = last.term === undefined && here !== undefined ? last.index : Math.min(last.index, log.durableIndex);
    this.acknowledged.set(id, { index, term: log.termAt(index) });
  }

  private lookAtLeader(node: GroupMember, seen: Seen, term: number, lastIndex: number): void {
    if (seen.leads?.term === term) {
      if (lastIndex < seen.leads.lastIndex) {
        violated('leader append-only', `the log of ${node.name} shrank from ${seen.leads.lastIndex} to ${lastIndex}`);
      }
      seen.leads.lastIndex = lastIndex;
      return;
    }
    seen.leads = { term, lastIndex };
    const other = this.leaders.get(term);
    if (other !== undefined) {
      violated('election safety', `${node.name} leads in term ${term}, in which ${this.nameOf(other)} has led before`);
    }
    this.elections += 1;
    this.leaders.set(term, node.id);
    this.voted(node.id, term, node.id);
    this.expectElected(node, term);
    this.expectComplete(node, term);
  }

  /**
   * Leader completeness: an entry committed in an earlier term is in the log of every later leader. This does not apply
   * to a leader whose term lies between the entry's term and the term in which it was committed, because a paused
   * candidate may learn of its victory late.
   */
  private expectComplete(node: GroupMember, term: number): void {
    const log = node.running!.storage.log;
    const end = this.committed.lastIndex;
    for (let index = end; index > Math.max(0, end - COMPARED_ENTRIES) && index >= log.firstIndex - 1; index -= 1) {
      const entry = this.committed.at(index);
      if (!entry || entry.knownIn > term || log.termAt(index) === entry.term) continue;
      violated(
        'leader completeness',
        `${node.name} leads in term ${term}; entry ${index} was committed with term ${entry.term},` +
          ` its log holds term ${log.termAt(index) ?? 'none'} there`,
      );
    }
  }

  /** Checks that a majority of voters (of each half, in a joint configuration) voted for the leader in this term. */
  private expectElected(node: GroupMember, term: number): void {
    const { voters, votersOutgoing }: Configuration = node.running!.replica.status().configuration;
    for (const half of [voters, votersOutgoing]) {
      const votes = half.filter((id) => this.votes.get(`${id} ${term}`) === node.id).length;
      if (half.length === 0 || 2 * votes > half.length) continue;
      violated('elected by a majority', `${node.name} leads in term ${term} with ${votes} of ${half.length} votes`);
    }
  }

  private tells(voter: NodeId, term: number, vote: NodeId): void {
    this.voted(voter, term, vote);
    if (term >= (this.told.get(voter)?.term ?? 0)) this.told.set(voter, { term, vote });
  }

  private voted(voter: NodeId, term: number, candidate: NodeId): void {
    const key = `${voter} ${term}`;
    const before = this.votes.get(key);
    if (before !== undefined && before !== candidate) {
      violated(
        'one vote a term',
        `${this.nameOf(voter)} voted for ${this.nameOf(before)} and for ${this.nameOf(candidate)} in term ${term}`,
      );
    }
    this.votes.set(key, candidate);
  }

  /** Log matching: an index and a term identify one batch, and its hash identifies all earlier batches. */
  private entrySeen(entry: Entry): void {
    const key = `${entry.index}.${entry.term}`;
    if (entry.config) this.membership.note(entry.index, entry.term, entry.config);
    const hash = entry.data.toString('latin1', HASH_AT, HASH_END);
    const before = this.entries.get(key);
    if (before === undefined) this.entries.set(key, hash);
    else if (before !== hash) violated('log matching', `two batches are entry ${key}`);
    if (readHeader(entry.data).term !== entry.term) violated('log matching', `entry ${key} holds another term`);
  }
}
