/** The `saga list` and `saga show` commands, which inspect cross-partition transfers. */
import { type Command } from 'commander';
import { type Saga } from '../../../client';
import { wholeNumberParser } from '../arguments';
import { timeText } from '../output';
import { type Session } from '../session';
import { CommandRefusedError } from '../terminal';

const MAX_PARTITION = 65_535;

export function addSagaCommands(program: Command, session: () => Session): void {
  const saga = program.command('saga').description('inspect cross-partition transfers');
  saga
    .command('list')
    .description('list the cross-partition transfers in progress on one partition, oldest first')
    .option('--partition <number>', 'partition to query', wholeNumberParser('--partition', 0, MAX_PARTITION), 0)
    .action(({ partition }: { partition: number }) => list(session(), partition));
  saga
    .command('show')
    .description('show both sides of a cross-partition transfer, even after it has finished')
    .argument('<id>', 'id of the transfer')
    .action((id: string) => show(session(), id));
}

async function list(session: Session, partition: number): Promise<void> {
  const sagas = await session.withClient((client) => client.sagas({ partition }));
  session.output.list(
    { sagas },
    ['side', 'from', 'start', 'status', 'id', 'debit', 'credit', 'amount', 'ledger', 'reason'],
    sagas.map((saga) => [
      saga.side,
      saga.from,
      saga.start,
      saga.status,
      saga.id,
      saga.debitAccount,
      saga.creditAccount,
      saga.amount,
      saga.ledger,
      saga.reason,
    ]),
  );
}

async function show(session: Session, id: string): Promise<void> {
  const sagas = await session.withClient((client) => client.sagas({ id }));
  if (sagas.length === 0) {
    throw new CommandRefusedError(
      'transfer_not_found',
      `no transfer ${id} between partitions is known; see also \`ledger lookup\``,
    );
  }
  for (const saga of sagas) session.output.record(saga, rowsOf(saga));
}

function rowsOf(saga: Saga): [string, string | number | undefined][] {
  const payerRows: [string, string | number | undefined][] = [
    ['to partition', saga.to],
    ['started', timeText(saga.startedAt)],
    ['subject', saga.subject || undefined],
  ];
  return [
    ['id', saga.id],
    ['side', saga.side],
    ['status', saga.status],
    ['reason', saga.reason || undefined],
    ['debit', saga.debitAccount],
    ['credit', saga.creditAccount],
    ['amount', `${saga.amount} ${saga.ledger}`],
    ['from partition', saga.from],
    ['start', saga.start],
    ...(saga.side === 'payer' ? payerRows : []),
  ];
}
