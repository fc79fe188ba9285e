import type { CoreStatus, Message } from '../../src/raft/core';
import type { GroupMember } from './group-member';
import { violated } from './violation';

/**
 * Checks that a leader's view of its followers' progress is based only on their responses in its own term (dissertation
 * 3.5).
 */
export class AnswerChecks {
  /** The highest index that was acknowledged, by leader, term and follower. */
  private readonly acknowledged = new Map<string, Map<string, number>[]>();

  sent(message: Message): void {
    if (message.type !== 'appendResp' || message.reject) return;
    const indexes = this.acknowledgedTo(message.to, message.term);
    if (message.index > (indexes.get(message.from) ?? 0)) indexes.set(message.from, message.index);
  }

  private acknowledgedTo(leader: string, term: number): Map<string, number> {
    let terms = this.acknowledged.get(leader);
    if (!terms) this.acknowledged.set(leader, (terms = []));
    return (terms[term] ??= new Map<string, number>());
  }

  /** Checks a node after an event has occurred on it. */
  look({ name }: GroupMember, status: CoreStatus): void {
    if (status.role !== 'leader') return;
    const indexes = this.acknowledgedTo(status.id, status.term);
    for (const { id, match } of status.peers) {
      const told = indexes.get(id) ?? 0;
      if (match <= told) continue;
      violated(
        'answers of the own term',
        `${name} leads term ${status.term} and counts ${id} up to ${match}, which has acknowledged ${told} in it`,
      );
    }
  }
}
