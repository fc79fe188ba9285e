import { warnOfUnknownEndings } from '../../../src/cli/ledger/export-warnings';
import { type Session } from '../../../src/cli/ledger/session';
import { type LedgerClient, type ListedTransfer } from '../../../src/client';
import { type Command } from '../../../src/ledger/codecs/command-codec';
import { type PastTransfer } from '../../../src/partitions/history';
import { type Ledger } from '../../../src/partitions/ledger';
import { type Budget } from '../../../src/service/deadline';
import { holdRequestsOf } from '../../../src/service/history/hold-endings';
import { EXPIRE, LedgerUnderTest, linked, pending, post } from '../../ledger/ledger-under-test';

test.each([
  [5, 'pending_transfer_already_posted', [[expect.stringMatching(/in a copy: order$/)]]],
  [6, 'ok', []],
  [7, 'ok', []],
])(
  'an export names a hold that expired under rules %i only if a copy would differ',
  async (rules, answer, warnings) => {
    const source = LedgerUnderTest.underRules(rules, 'shop');
    source.do(...linked('order', pending({ id: 'hold', from: 'bank', to: 'shop', amount: '9', timeoutMs: 1 })));
    source.wait(1_000_000);
    source.do(EXPIRE);
    source.state.switchRules(7);
    const ledger = {
      lookUp: async (_: number, read: () => unknown) => read(),
      partitionOf: () => 0,
      readerOf: () => source.state.reader,
    } as unknown as Ledger;
    const expiry = { id: '', kind: 'expiry', result: 'ok', refersTo: 'hold', pendingId: 'hold', debitAccount: 'bank' };
    const [request] = await holdRequestsOf(ledger, [expiry as unknown as PastTransfer], { stepMs: 1 } as Budget);
    const printError = jest.fn();
    const client = { getTransfer: async () => ({ transaction: 'order' }) } as unknown as LedgerClient<'return'>;
    await warnOfUnknownEndings({ output: { printError } } as unknown as Session, client, [
      { ...expiry, ...request } as unknown as ListedTransfer,
    ]);
    expect(printError.mock.calls).toEqual(warnings);
    const posts = ['first', 'second'].map(
      (id) => ({ ...post({ id, to: 'hold', amount: '1' }), force: true }) as Command,
    );
    expect(source.results(...posts)).toEqual(['ok', answer]);
  },
);
