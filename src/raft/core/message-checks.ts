import { RaftMessageError } from './errors';
import type { Append, AppendResp, Message } from './messages';
import type { RaftState } from './raft-state';
import { EntryKind } from './types';

/**
 * Throws RaftMessageError for a message that violates the protocol, before the message changes any state. Messages come
 * from the network, so they must not be able to cause a RaftInvariantError, which would terminate the process.
 */
export function checkMessage(r: RaftState, m: Message): void {
  if (m.to !== r.id) refuse(m, `it is for ${m.to}, not for ${r.id}`);
  if (m.from === r.id) refuse(m, 'it names this node as its sender');
  if (!isIndex(m.term)) refuse(m, `its term is ${m.term}`);
  switch (m.type) {
    case 'preVote':
    case 'vote':
      if (!isIndex(m.lastIndex) || !isIndex(m.lastTerm)) refuse(m, `its log ends at ${m.lastIndex}, ${m.lastTerm}`);
      break;
    case 'append':
      checkAppend(m);
      break;
    case 'appendResp':
      checkAppendResp(r, m);
      break;
    case 'heartbeat':
      if (!isIndex(m.commit) || !isIndex(m.context)) refuse(m, `it carries ${m.commit} and ${m.context}`);
      break;
    case 'heartbeatResp':
    case 'readIndex':
      if (!isIndex(m.context)) refuse(m, `its context is ${m.context}`);
      break;
    case 'readIndexResp':
      if (!isIndex(m.index) || !isIndex(m.context)) refuse(m, `it carries ${m.index} and ${m.context}`);
      break;
    case 'snapshot':
      if (!isIndex(m.meta.index) || !isIndex(m.meta.term)) refuse(m, `it ends at ${m.meta.index}, ${m.meta.term}`);
      break;
    case 'timeoutNow':
    case 'preVoteResp':
    case 'voteResp':
      break;
  }
}

function checkAppend(m: Append): void {
  if (!isIndex(m.prevIndex) || !isIndex(m.prevTerm) || !isIndex(m.commit) || m.prevTerm > m.term)
    refuse(m, `it continues entry ${m.prevIndex} of term ${m.prevTerm} and says that ${m.commit} is committed`);
  let index = m.prevIndex;
  let term = m.prevTerm;
  for (const entry of m.entries) {
    if (entry.index !== index + 1 || !(entry.term >= term && entry.term <= m.term))
      refuse(m, `entry ${entry.index} of term ${entry.term} follows entry ${index} of term ${term}`);
    if ((entry.kind === EntryKind.configuration) !== (entry.config !== undefined))
      refuse(
        m,
        `entry ${entry.index} of kind ${entry.kind} has ${entry.config === undefined ? 'no' : 'a'} configuration`,
      );
    index = entry.index;
    term = entry.term;
  }
}

function checkAppendResp(r: RaftState, m: AppendResp): void {
  if (!isIndex(m.index) || !isIndex(m.hintIndex) || !isIndex(m.hintTerm))
    refuse(m, `it responds for entry ${m.index} with the hint ${m.hintIndex}, ${m.hintTerm}`);
  const isBeyondLog = r.isLeader && m.term === r.term && !m.reject && m.index > r.log.lastIndex;
  if (isBeyondLog) refuse(m, `it acknowledges entry ${m.index}, but the leader's log ends at ${r.log.lastIndex}`);
}

function isIndex(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

function refuse(m: Message, reason: string): never {
  throw new RaftMessageError(`The message ${m.type} from ${m.from} was not processed: ${reason}.`);
}
