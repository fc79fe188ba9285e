import { type Command } from '../../src/ledger/commands/command-codec';
import { formatId } from '../../src/ledger/commands/identifiers';
import { type PlantedBug } from './crossing-world';

interface KnownBug {
  readonly name: string;
  /** Made anew for each run. */
  readonly plant: () => PlantedBug;
  /** Share of linked groups, if only those can have it. */
  readonly linked?: number;
  /** How the message begins that a run with it ends with. */
  readonly found: RegExp;
}

/**
 * Bugs that need a rare order of messages around a cancelled group, which takes many quick runs to meet. The others are in
 * test/simulator/mutations/crossings.ts.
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
      rewrite: (command, { crossings }) => {
        if (command.kind !== 'settle_crossing' || command.posts) return command;
        return crossings.arrivingAt(command.from, command.start) ? command : undefined;
      },
    }),
    linked: 1,
    found: /^held/,
  },
];

/** Knows transfers in the payee's partition by a number made from their id. */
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
