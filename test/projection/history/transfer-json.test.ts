import { STORED_TRANSFER_VIEW } from '../../../src/api/http/json/transfer-json';
import { type PastTransfer } from '../../../src/partitions/history';
import { transfersJson } from '../../../src/projection/history/transfer-json';
import { transferViewOf } from '../../../src/service/history/history-views';

const PLAIN: PastTransfer = {
  id: 'a',
  kind: 'plain',
  debitHandle: 1,
  creditHandle: 2,
  debitAccount: 'x',
  creditAccount: 'y',
  ledger: 'USD',
  amount: '1.50',
  moved: '1.50',
  result: 'ok',
  code: 0,
  userData: '0',
  metadata: '',
  offset: 3,
  timestamp: 4,
  balancing: false,
  timeoutMs: 0,
  subject: '',
  reversedBy: [],
};

test('a listed transfer has the same JSON as one that is looked up, whatever its texts contain', () => {
  const texts = ['a"b', 'a\\b', 'a\nb', 'é😀', '\u007f]['];
  const transfers: PastTransfer[] = [
    PLAIN,
    { ...PLAIN, ledger: '', amount: '', moved: '0', result: 'linked_transfer_failed', balancing: true, forced: true },
    { ...PLAIN, kind: 'reversal', refersTo: 'b', metadata: '00ff22', userData: '18446744073709551615', code: 7 },
    {
      ...PLAIN,
      effectiveTime: 5,
      importedTime: 6,
      timeoutMs: 7,
      hold: { number: 1, amount: '1.00', status: 'pending' },
    },
    ...texts.map((text) => ({
      ...PLAIN,
      id: text,
      debitAccount: text,
      creditAccount: text,
      group: text,
      subject: text,
      refersTo: text,
      labels: { [text]: text },
      reversedBy: [text],
      hold: { number: 1, amount: '1.00', status: 'posted' as const, expiresAt: 8, resolvedBy: text },
    })),
    PLAIN,
  ];
  const reader: any = { ledger: (code: string) => ({ code, scale: 2 }) };
  const lookedUp = transfers.map((past) => STORED_TRANSFER_VIEW.json(transferViewOf(past, reader)));
  expect(transfersJson(transfers)).toBe(JSON.stringify(lookedUp));
});
