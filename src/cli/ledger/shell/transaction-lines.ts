/** Parses the lines between `begin` and `commit`. */
import { Command, CommanderError } from 'commander';
import { type TransferInput } from '../../../client';
import { normaliseAmount } from '../../../ledger/commands/amounts';
import { addTransferKinds, type TransferSubmitter } from '../commands/kinds-of-transfers';
import { type Terminal, UsageError } from '../terminal';
import { useEnvironmentZone } from '../zoned-times';

const COMMANDS = ['transfer', 'hold', 'post', 'void', 'adjust', 'reverse'];
const SYNTAX_HINT = `expected FROM TO AMOUNT [LEDGER], ${COMMANDS.join(', ')}, commit or rollback`;

/**
 * Parses a line that holds a money-moving command with its options. The word `transfer` is optional.
 * @throws UsageError
 */
export async function transferOfLine(
  words: readonly string[],
  environment: Terminal['environment'] = {},
): Promise<TransferInput> {
  const [first = '', ...others] = words;
  const isCommand = COMMANDS.includes(first.toLowerCase());
  if (!isCommand && words.length < 3) throw new UsageError(SYNTAX_HINT);
  const [name, args] = isCommand ? [first.toLowerCase(), others] : ['transfer', words];
  const transfer = await parse([name, ...(name === 'transfer' ? withLedgerOption(args) : args)], environment);
  if (transfer.amount !== undefined && 'error' in normaliseAmount(transfer.amount)) {
    throw new UsageError(`${JSON.stringify(transfer.amount)} is not an amount such as 0.50; ${SYNTAX_HINT}`);
  }
  return transfer;
}

/** Converts a ledger code that follows the amount, as the fourth word, to a `--ledger` option. */
function withLedgerOption(words: readonly string[]): readonly string[] {
  const hasLedgerArgument = words.length >= 4 && !words.slice(0, 4).some((word) => word.startsWith('--'));
  return hasLedgerArgument ? [...words.slice(0, 3), '--ledger', ...words.slice(3)] : words;
}

async function parse(words: readonly string[], environment: Terminal['environment']): Promise<TransferInput> {
  const transfers: TransferInput[] = [];
  const collect: TransferSubmitter = (transfer, { dryRun }) => {
    if (dryRun === true) throw new UsageError('--dry-run is for the whole transaction: write commit --dry-run');
    transfers.push(transfer);
    return Promise.resolve();
  };
  const parser = new Command()
    .helpOption(false)
    .allowExcessArguments(false)
    .exitOverride()
    .configureOutput({ writeErr: () => undefined });
  useEnvironmentZone(parser, { environment });
  addTransferKinds(parser, collect);
  try {
    await parser.parseAsync([...words], { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    throw new UsageError(`${error.message.replace(/^error: /, '').replaceAll('\n', ' ')}; ${SYNTAX_HINT}`);
  }
  const [transfer] = transfers;
  if (!transfer) throw new UsageError(SYNTAX_HINT);
  return transfer;
}
