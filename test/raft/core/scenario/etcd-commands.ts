/**
 * Translates the commands of etcd's Raft interaction tests (github.com/etcd-io/raft, `rafttest` and `testdata`) into
 * our scenario commands, so that a script in etcd's language can drive this core.
 */

interface Line {
  readonly nodes: readonly string[];
  readonly named: ReadonlyMap<string, string>;
}

type Translation = (line: Line) => string[];

/**
 * Translates a command that has the same name and meaning here. If it names several nodes, it runs for each in turn.
 */
function each(word: string): Translation {
  return ({ nodes }) => nodes.map((node) => `${word} ${node}`);
}

/** The election timeout, in ticks. */
const ELECTION_TICKS = 10;

const WORDS: Readonly<Record<string, Translation>> = {
  'add-nodes': ({ nodes, named }) => [`add-nodes ${nodes[0]} voters=(${spaced(named.get('voters'))})`],
  // Whatever a script says, storage is asynchronous here, pre-vote and check-quorum are on, and time only passes by
  // ticks.
  'log-level': () => [],
  'set-randomized-election-timeout': () => [],
  campaign: each('campaign'),
  'tick-election': ({ nodes }) => nodes.map((node) => `tick ${node} ${ELECTION_TICKS}`),
  'tick-heartbeat': each('tick-heartbeat'),
  propose: ({ nodes }) => [`propose ${nodes.join(' ')}`],
  'process-ready': each('process-ready'),
  'process-append-thread': each('process-append'),
  'process-apply-thread': each('process-apply'),
  'deliver-msgs': ({ nodes, named }) => [
    ...(named.has('drop') ? [`drop to=(${spaced(named.get('drop'))})`] : []),
    ...(nodes.length > 0 ? [`deliver-msgs ${nodes.join(' ')}`] : []),
  ],
  stabilize: ({ nodes }) => [`stabilize ${nodes.join(' ')} log=none`],
  'raft-log': each('raft-log'),
  'raft-state': () => ['raft-state'],
};

function spaced(list: string | undefined): string {
  return (list ?? '').replace(/[()]/g, '').replaceAll(',', ' ');
}

/** @throws if a command has no counterpart here */
export function translated(script: string): string {
  const lines = script.split('\n').flatMap((line) => {
    if (line.trim() === '' || line.startsWith('#')) return [line];
    const [word = '', ...rest] = line.trim().split(' ');
    const pairs = rest.filter((part) => part.includes('=')).map((part) => part.split('=') as [string, string]);
    const translation = WORDS[word];
    if (!translation) throw new Error(`"${word}" has no counterpart here`);
    return translation({ nodes: rest.filter((part) => !part.includes('=')), named: new Map(pairs) });
  });
  return lines.join('\n');
}
