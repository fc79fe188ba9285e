import type { CoreStatus, Message } from '../../src/raft/core';
import type { GroupMember } from './group-member';
import { violated } from './violation';

/**
 * Checks that a leader's view of its followers' progress is based only on their responses in its own term (dissertation
 * 3.5).
 */
export class AnswerChecks {
  /** The highest index that one node has acknowledged to another in a term. */
  private readonly acknowledged = new Map<string, number>();

  sent(message: Message): void {
    if (message.type !== 'appendResp' || message.reject) return;
    const key = keyOf(message.from, message.to, message.term);
    if (message.index > (this.acknowledged.get(key) ?? 0)) this.acknowledged.set(key, message.index);
  }

  /** Checks a node after an event has occurred on it. */
  look({ name }: GroupMember, status: CoreStatus): void {
    if (status.role !== 'leader') return;
    for (const { id, match } of status.peers) {
      const told = this.acknowledged.get(keyOf(id, status.id, status.term)) ?? 0;
      if (match <= told) continue;
      violated(
        'answers of the own term',
        `${name} leads term ${status.term} and counts ${id} up to ${match}, which has acknowledged ${told} in it`,
      );
    }
  }
}

function keyOf(from: string, to: string, term: number): string {
  return `${from} ${to} ${term}`;
}
