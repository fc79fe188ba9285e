import { type Command, type TransferCommand } from '../../src/ledger/commands/commands';
import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { type OutcomeRow } from '../../src/ledger/records/outcome-row';
import { resultName } from '../../src/ledger/commands/result-codes';
import { LedgerState } from '../../src/ledger/state';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { type ApplyChunk } from '../../src/partitions/dry-run-partition';
import { LedgerDryRun } from '../../src/partitions/legacy/ledger-dry-run';
import { type Route } from '../../src/partitions/legacy/ledger-routes';

const NOTHING = Buffer.alloc(0);
const LEDGER: Command = {
  kind: 'create_ledger',
  code: 'USD',
  scale: 2,
  autoOpen: false,
  rounding: 0,
  defaultMinBalance: 0n,
  defaultMaxBalance: 1_000n,
};

function opening(name: string, min: string): Command {
  const limits = { min: { kind: 'given', text: min }, max: { kind: 'default' } } as const;
  return { kind: 'open_account', name, ledger: 'USD', ...limits, userData: 0n, metadata: NOTHING };
}

let ids = 0;

/** Accounts of partition 0 begin with a, those of partition 1 with b. */
function route(from: string, to: string, amount: string, group?: TransferCommand['group']): Route {
  const transfer: TransferCommand = {
    kind: 'transfer',
    id: { kind: 'text', text: `transfer ${++ids}` },
    debit: { name: from },
    credit: { name: to },
    amount: { text: amount },
    ledger: '',
    code: 0,
    userData: 0n,
    metadata: NOTHING,
    flags: 0,
    group,
  };
  const [payer, payee] = [from, to].map((name) => (name.startsWith('a') ? 0 : 1)) as [number, number];
  const crosses = payer !== payee || group !== undefined;
  return {
    partition: payer,
    command: crosses ? { kind: 'start_crossing', transfer, from: payer, to: payee } : transfer,
  };
}

describe('a dry run over two partitions', () => {
  const states = [new LedgerState(), new LedgerState()] as const;

  beforeAll(() => {
    const accounts = [
      [opening('a-bank', '-100'), opening('a-shop', '0')],
      [opening('b-bank', '-100'), opening('b-shop', '0')],
    ];
    for (const [i, state] of states.entries()) {
      state.switchRules(3);
      const records = [LEDGER, ...accounts[i]!].map(encodeCommand);
      state.apply({ kind: 'records', time: 1_000, baseOffset: 0 }, encodeValues(RecordType.Ledger, records));
    }
  });

  /** Dry-runs the routes, and returns the results and the resulting balances. */
  function tried(routes: readonly Route[]): { readonly results: string[]; readonly posted: string[] } {
    const hashes = states.map((state) => state.hash());
    const [first, second] = states;
    const answer = first.dryRunSteps(2_000, (applyFirst) =>
      second.dryRunSteps(2_000, (applySecond) => {
        const applies: readonly ApplyChunk[] = [applyFirst, applySecond];
        const run = new LedgerDryRun((at) => ({ apply: applies[at]!, reader: states[at]!.reader }));
        const results = run.run(routes).map(({ result }: OutcomeRow) => resultName(result));
        const posted = states.flatMap(({ reader }) =>
          reader.accountsFrom(1, 2).map(({ handle }) => String(reader.balance(handle)?.posted)),
        );
        return { results, posted };
      }),
    );
    // A state that was not rolled back would diverge from that of other nodes.
    expect(states.map((state) => state.hash())).toEqual(hashes);
    for (const state of states) state.assertInvariants();
    return answer;
  }

  test('can spend money that has just arrived from the other partition', () => {
    const routes = [route('a-bank', 'b-shop', '5'), route('b-shop', 'a-shop', '2'), route('a-shop', 'a-bank', '1')];
    expect(tried(routes)).toEqual({ results: ['ok', 'ok', 'ok'], posted: ['-400', '100', '0', '300'] });
  });

  test('reports the refusals of both sides', () => {
    const routes = [
      route('a-bank', 'b-shop', '11'),
      route('a-shop', 'b-shop', '1'),
      route('a-bank', 'b-nobody', '1'),
      route('a-bank', 'b-shop', '10'),
    ];
    const results = ['exceeds_max_balance', 'insufficient_funds', 'credit_account_not_found', 'ok'];
    expect(tried(routes)).toEqual({ results, posted: ['-1000', '0', '0', '1000'] });
  });

  test('treats a transaction as atomic', () => {
    const id = { kind: 'text', text: 'both' } as const;
    const pair = (second: string): Route[] => [
      route('a-bank', 'b-shop', '1', { id, index: 0, size: 2 }),
      route('a-bank', 'a-shop', second, { id, index: 1, size: 2 }),
    ];
    expect(tried(pair('1'))).toEqual({ results: ['ok', 'ok'], posted: ['-200', '100', '0', '100'] });
    const refused = ['linked_transfer_failed', 'exceeds_max_balance'];
    expect(tried(pair('11'))).toEqual({ results: refused, posted: ['0', '0', '0', '0'] });
  });

  test('treats a transaction with payers in both partitions as atomic', () => {
    const id = { kind: 'text', text: 'both payers' } as const;
    const pair = (second: string): Route[] => {
      const routes = [
        route('a-bank', 'b-shop', '1', { id, index: 0, size: 2 }),
        route('b-bank', 'a-shop', second, { id, index: 1, size: 2 }),
      ];
      const spread = { digest: Buffer.alloc(32, 1) };
      return routes.map(({ command }) => ({ partition: 0, command: { ...command, multiPayer: spread } as Command }));
    };
    expect(tried(pair('2'))).toEqual({ results: ['ok', 'ok'], posted: ['-100', '200', '-200', '100'] });
    const refused = ['linked_transfer_failed', 'exceeds_max_balance'];
    expect(tried(pair('11'))).toEqual({ results: refused, posted: ['0', '0', '0', '0'] });
  });
});
