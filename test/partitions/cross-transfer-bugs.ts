import { type Command } from '../../src/ledger/codecs/command-codec';
import { formatId } from '../../src/ledger/commands/identifiers';
import { type PlantedBug } from './cross-transfer-world';

interface KnownBug {
  readonly name: string;
  /** Creates a fresh instance of the bug for each run. */
  readonly plant: () => PlantedBug;
  /** Fraction of transactions in the workload, if only transactions can trigger the bug. */
  readonly linked?: number;
  /** Matches the start of the violation message that the bug causes. */
  readonly found: RegExp;
}

/**
 * Bugs that need a rare message order around a cancelled transaction, which takes many quick runs to hit. The other
 * bugs are in test/simulator/mutations.
 */
export const PLANTED_BUGS: readonly KnownBug[] = [
  {
    name: 'the payee knows a transfer by its payer and id, so that a cancelled one blocks the next attempt',
    plant: placedById,
    found: /^(strange|stuck)|lost records/,
  },
  {
    name: 'the payee keeps no mark of what was cancelled before it arrived',
    plant: () => ({
      rewrite: (command, { crossTransfers }) => {
        if (command.kind !== 'settle_crossing' || command.posts) return command;
        return crossTransfers.incomingAt(command.from, command.start) ? command : undefined;
      },
    }),
    linked: 1,
    found: /^held/,
  },
];

/** Plants a bug in which the payee's partition identifies a transfer by a number derived from its id. */
function placedById(): PlantedBug {
  const places = new Map<string, number>();
  const rewrite = (command: Command): Command => {
    if (command.kind !== 'reserve_crossing' && command.kind !== 'settle_crossing') return command;
    const place = `${command.from} ${command.start}`;
    if (command.kind === 'reserve_crossing') places.set(place, numberOf(formatId(command.transfer.id)));
    return { ...command, start: places.get(place) ?? command.start, oldest: 0 };
  };
  return { rewrite };
}

function numberOf(id: string): number {
  return [...id].reduce((sum, character) => sum * 31 + character.charCodeAt(0), 7);
}
