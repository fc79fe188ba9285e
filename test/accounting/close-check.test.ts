/** The check of a close on nodes without a projection. year-end.test.ts has it with one, through the APIs. */
import { type Access, fixedAccess, fullAccess } from '../../src/security/access';
import { ANONYMOUS } from '../../src/security/caller';
import { NO_GRANTS } from '../../src/security/permissions/permissions';
import { requireCompleteBooks } from '../../src/service/accounting/close-check';
import { Shop } from '../partitions/shop';
import { apiOf, contextOf } from '../support/service-calls';

const JUNE = Date.UTC(2020, 5) * 1000;

describe.each([1, 4])('with %i partitions', (partitions) => {
  let shop: Shop;
  const check = (accept: string[] = [], before = JUNE, access: Access = fullAccess()): Promise<void> =>
    requireCompleteBooks(
      apiOf(shop.ledger, queueMicrotask).node,
      { code: 'L', before, accept },
      contextOf(60_000, access),
    );
  const setChart = (...patterns: string[]) =>
    shop.call('SetChart', {
      ledger: 'L',
      strict: false,
      accounts: patterns.map((pattern) => ({ pattern, type: 'asset' })),
    });
  const causes = (names: string) => ({ reason: 'BOOKS_INCOMPLETE', details: { causes: names } });

  beforeEach(async () => {
    shop = await Shop.open({ partitions, hasKeys: true });
    await shop.openAccounts(['rent', 'unused', '{c7}']);
    await shop.openAccounts(['{c7}:may'], { grant: { of: '{c7}', expires_at: JUNE } });
    for (const payee of ['rent', '{c7}:may'])
      expect(await shop.pay([{ debit_account: 'mint', credit_account: payee, amount: '400' }])).toBe('ok');
  });
  afterEach(() => shop.finish());

  test('each cause has to be removed or accepted', async () => {
    await expect(check()).rejects.toMatchObject(causes('uncovered_accounts,unswept_grants'));
    await setChart('mint', '*:may');
    await expect(check(['unswept_grants'])).rejects.toThrow('uncovered_accounts (1)');
    await expect(check(['uncovered_accounts'])).rejects.toMatchObject(causes('unswept_grants'));
    await check(['uncovered_accounts', 'unswept_grants']);
    await expect(check(['everything'])).rejects.toMatchObject({ reason: 'FLAGS_INVALID' });
    await setChart('mint', '*:may', 'rent');
    await check([], JUNE - 1);
    const sweep = { debit_account: '{c7}:may', credit_account: 'mint', amount: '400', force: true };
    expect(await shop.pay([sweep])).toBe('ok');
    await check();
  });

  test('a closing entry cannot be ruled out once income was debited and equity credited', async () => {
    const accounts = [
      { pattern: 'mint', type: 'income' },
      { pattern: 'rent', type: 'equity' },
    ];
    await shop.call('SetChart', { ledger: 'L', strict: false, accounts });
    const others = ['uncovered_accounts', 'unswept_grants'];
    await expect(check(others)).rejects.toMatchObject(causes('closing_entries'));
    await check([...others, 'closing_entries']);
  });

  test('a caller who may not read the ledger gets the causes without their counts', async () => {
    const refusal = await check([], JUNE, fixedAccess(ANONYMOUS, NO_GRANTS)).catch((error: Error) => error);
    expect(refusal).toMatchObject(causes('uncovered_accounts,unswept_grants'));
    expect(refusal!.message).not.toMatch(/\d/);
  });

  test('a repeat, and a close that the rules refuse, pass', async () => {
    await shop.call('ClosePeriod', { ledger: 'L', before: JUNE });
    for (const before of [JUNE, JUNE - 1, Date.UTC(2200, 0) * 1000]) await check([], before);
    await expect(check([], JUNE + 1)).rejects.toMatchObject({ reason: 'BOOKS_INCOMPLETE' });
  });
});
