import { FIX_REQUEST_ADVICE, RETRY_ADVICE, type Reasons } from '../reason-table';

const LIST_MEMBERS_ADVICE = 'List the members and their roles with `ledger members`.';

export const OPERATOR_REASONS = {
  MEMBERSHIP_BUSY: ['UNAVAILABLE', 'Another membership change is in progress.', RETRY_ADVICE],
  MEMBER_NOT_FOUND: [
    'NOT_FOUND',
    'No current or removed member has this name.',
    'See `ledger members`. New nodes join automatically when started with --start-join-addrs.',
  ],
  LAST_VOTER: ['FAILED_PRECONDITION', 'The only voter cannot be removed.', 'Add another voter first.'],
  QUORUM_AT_RISK: [
    'FAILED_PRECONDITION',
    'Too few of the remaining voters are reachable, so this change would stop writes.',
    'Restart the unreachable voters, or remove them first. If a majority is permanently lost, use `ledger-node recover`.',
  ],
  NON_VOTER: [
    'FAILED_PRECONDITION',
    'The node was started with --non-voter and stays a learner.',
    'Restart it without that flag. It then becomes a voter automatically.',
  ],
  UNHEALTHY: [
    undefined,
    '`ledger health` or `ledger status` found a problem.',
    'Follow the advice of `ledger health`.',
  ],
  AUDIT_FAILED: [
    'FAILED_PRECONDITION',
    'The audit has found a difference in the books. No period can be closed until it is resolved. With the detail `period_closed` or the HTTP status 500, this period is closed, but not sealed.',
    'Operators: run `ledger audit`, and follow docs/recovery.md.',
  ],
  AUDIT_INCOMPLETE: [
    undefined,
    '`ledger audit` found no difference, but could not check everything.',
    'Solve the problems that `ledger health` reports, and run the audit again.',
  ],
  ENTRIES_LOST: [
    'FAILED_PRECONDITION',
    'A partition has lost entries that another partition builds on, so the ledger refuses all writes.',
    'Operators: stop the nodes, and follow docs/recovery.md.',
  ],
  TRANSFER_NOT_DONE: [
    'UNAVAILABLE',
    'No other node took over the leadership in time. The old leader continues, unless the handover finishes late.',
    'Check `ledger status`: the chosen node may be lagging or down.',
  ],
  BACKUP_UNDER_WAY: [
    'RESOURCE_EXHAUSTED',
    'The node is already making a backup.',
    'Wait for that backup to finish, or use another node.',
  ],
  NODE_NAME_REQUIRED: ['INVALID_ARGUMENT', 'The call needs the name of a node.', FIX_REQUEST_ADVICE],
  NODE_NAME_INVALID: ['INVALID_ARGUMENT', 'This is not a valid node name.', FIX_REQUEST_ADVICE],
  NOT_LEADER: [
    'FAILED_PRECONDITION',
    'The node lost its leadership before it could make the change.',
    'Repeat the command.',
  ],
  NOT_A_VOTER: [
    'FAILED_PRECONDITION',
    'Leadership can only be handed over to a voter that is reachable.',
    LIST_MEMBERS_ADVICE,
  ],
  ALREADY_MEMBER: ['FAILED_PRECONDITION', 'The node is already a member.', LIST_MEMBERS_ADVICE],
  NOT_A_MEMBER: ['FAILED_PRECONDITION', 'The node is not a member.', LIST_MEMBERS_ADVICE],
  NOT_A_LEARNER: ['FAILED_PRECONDITION', 'Only a learner can become a voter.', LIST_MEMBERS_ADVICE],
  NO_VOTER_LEFT: [
    'FAILED_PRECONDITION',
    'The change would leave the group without a voter.',
    'Add another voter first.',
  ],
  TOO_MANY_MEMBERS: [
    'FAILED_PRECONDITION',
    'The group has reached its limit of members.',
    'Remove a member first. See docs/limits.md.',
  ],
  UNCHANGED: ['FAILED_PRECONDITION', 'The membership is already as requested.', LIST_MEMBERS_ADVICE],
  MEMBERSHIP_REFUSED: [
    'FAILED_PRECONDITION',
    'The leader refused the change for a reason that this version does not know.',
    'See the message, and upgrade all nodes to the same version.',
  ],
  REPLICAS_INVALID: [
    'INVALID_ARGUMENT',
    'The number of nodes for each partition is neither 3 nor all, or the ledger has only one partition.',
    'Choose 3 or all, on a ledger with several partitions.',
  ],
} satisfies Reasons;
