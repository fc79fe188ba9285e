/** Random transfers and transactions get the same outcomes from four partitions as from the model of the rules. */
import { inspect } from 'node:util';
import { type Command } from '../../src/ledger/commands/commands';
import { formatId, normaliseId, type TransferId } from '../../src/ledger/commands/identifiers';
import { type AccountView, type LedgerReader } from '../../src/ledger/reader';
import { resultName } from '../../src/ledger/commands/result-codes';
import { type Outcome } from '../../src/partitions/ledger';

import { Draw } from '../integration/apis-against-model/random-transfers';
import { commandsOf, type Unit } from '../integration/apis-against-model/transfer-request';
import { createLedger, LedgerUnderTest, openAccount, update } from '../ledger/ledger-under-test';
import { Model } from '../ledger/model/model';
import { clusterOfSeed } from '../support/new-cluster';
import { testSeed } from '../support/test-seed';
import { InMemoryPartitions } from './in-memory-partitions';
import { testSize } from '../support/test-size';

const PARTITIONS = 4;
const UNITS = 400;
const SEED = testSeed('LEDGER_SEED');
/** Set LEDGER_HISTORIES for a longer manual run. */
const HISTORIES = Number(process.env['LEDGER_HISTORIES'] ?? testSize(2, 4));

function setUp(draw: Draw): Command[] {
  const ledgers = [
    createLedger('USD'),
    createLedger('JPY', { scale: 0, min: -50n, max: 60n }),
    createLedger('WEI', { scale: 18, min: undefined }),
    createLedger('DEV', {
      autoOpen: true,
      rounding: 1,
      ...draw.one([{ min: undefined }, { min: -3_000n, max: 3_000n }]),
    }),
  ];
  const accounts = ['USD', 'JPY', 'WEI'].flatMap((ledger) => [
    openAccount(`bank ${ledger}`, { ledger, min: 'none', max: 'none' }),
    ...Array.from(new Set(Array.from({ length: 20 }, () => draw.account(ledger))), (name) =>
      openAccount(name, { ledger }),
    ),
  ]);
  return [...ledgers, ...accounts, update(draw.account('USD'), { closed: true })];
}

function answerOf(outcome: Outcome): string {
  if (!('result' in outcome)) return `${outcome.name} false 0`;
  return `${resultName(outcome.result)} ${outcome.replayed} ${outcome.amount}`;
}

async function runHistory(seed: number, partitions: InMemoryPartitions): Promise<void> {
  const [draw, model] = [new Draw(seed), new Model()];
  /** The model knows neither the versions of balances nor how a refusal is stored, so one partition tells these. */
  const single = new LedgerUnderTest();
  const ids = new Set<string>();
  const transactions: TransferId[] = [];
  const decide = (commands: readonly Command[]) => {
    single.do(...commands);
    return model.applyAll(commands, 0, Date.now() * 1000);
  };
  for (const command of setUp(draw)) {
    decide([command]);
    await partitions.submit(command);
  }
  const isValid = ({ transfers }: Unit): boolean => transfers.every(({ fault }) => fault === undefined);
  for (let i = 0; i < UNITS; i++) {
    const unit = draw.unit();
    if (!isValid(unit)) continue;
    const commands = commandsOf(unit);
    for (const { id } of unit.transfers) ids.add(id);
    if (commands[0] && 'group' in commands[0] && commands[0].group) transactions.push(commands[0].group.id);
    const expected = decide(commands).map(({ result, replayed, amount }) => `${result} ${replayed} ${amount}`);
    const answers = (await partitions.submit(...commands)).map(answerOf);
    const repeat = `LEDGER_SEED=${seed} LEDGER_HISTORIES=1 npm test -- test/partitions/against-model`;
    if (answers.join() !== expected.join())
      throw new Error(
        `${inspect(unit, { depth: 3, breakLength: Infinity, compact: true })}\ngot ${answers.join()}\nnot ${expected.join()}\nTo repeat: ${repeat}`,
      );
  }
  const listed = await partitions.read((reader) => reader.accountsFrom(1, 1_000));
  const found = listed.filter(({ name }) => !name.startsWith('in-transit:'));
  const versions = (reader: LedgerReader, accounts: readonly AccountView[]): string[] =>
    accounts.map(({ name, handle }) => `${name}: ${reader.balance(handle)?.version}`).sort();
  expect(found.map(({ name }) => name).sort()).toEqual(model.facts.accounts.map(({ name }) => name).sort());
  const { reader } = single.state;
  expect(versions(partitions.ledger.reader, found)).toEqual(versions(reader, reader.accountsFrom(1, 1_000)));
  const stored = (from: LedgerReader): unknown[] =>
    [...ids].map((id) => {
      const { result, ledger, amount, debitAccount, creditAccount, moved, reversedBy, hold } =
        from.transferById(normaliseId(id)!) ?? {};
      return [id, result, ledger?.code, amount, debitAccount, creditAccount, moved, reversedBy, hold?.status].join();
    });
  expect(stored(partitions.ledger.reader)).toEqual(stored(reader));
  const storedTransactions = (from: LedgerReader): unknown[] =>
    transactions.map((id) => {
      const { result, size, members = [] } = from.transactionById(id) ?? {};
      return [formatId(id), result, size, ...members.map(({ index, transfer }) => `${index} ${transfer.id}`)].join();
    });
  expect(storedTransactions(partitions.ledger.reader)).toEqual(storedTransactions(reader));
  for (const group of partitions.groups) group['state'].assertInvariants();
}

test.each(Array.from({ length: HISTORIES }, (_, i) => SEED + i))('the history of seed %i', async (seed) => {
  const partitions = new InMemoryPartitions(clusterOfSeed(PARTITIONS, seed));
  try {
    await runHistory(seed, partitions);
  } finally {
    await partitions.finish();
  }
});
