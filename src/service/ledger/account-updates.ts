/** Turns the account updates of a call into the commands to submit, for both APIs. */
import { type UpdateAccountCommand } from '../../ledger/commands/commands';
import { type Ledger } from '../../partitions/ledger';
import { type AccountUpdate } from '../../proto/generated/ledger-v1';
import { type CallContext } from '../call-context';
import { updateAccountCommand } from './account-item';
import { ItemError } from './item-error';
import { confirmChange, withChangeKey } from './repeated-changes';
import { loadTimeZonesOf, withLedgerZones } from './spending-items';
import { readAt } from './reads';
import { remainingWorkMs } from '../deadline';

export async function accountUpdateItems(
  ledger: Ledger,
  given: readonly AccountUpdate[],
  context: CallContext,
): Promise<(UpdateAccountCommand | ItemError)[]> {
  const { budget } = context;
  const updates = await withLedgerZones(
    ledger,
    given,
    ({ account, handle }) => (account === '' ? { handles: [Number(handle)] } : { accounts: [account] }),
    context,
  );
  await loadTimeZonesOf(updates);
  const { items, names } = await ledger.lookUp(remainingWorkMs(budget), (reader) => {
    const commands = updates.map((update) => updateAccountCommand(update, reader));
    const accounts = commands.flatMap((item) => (item instanceof ItemError ? [] : item.account));
    return {
      items: commands,
      names: accounts.flatMap((ref) => ('name' in ref ? ref.name : (reader.accountByHandle(ref.handle)?.name ?? []))),
    };
  });
  if (names.length > 0)
    await confirmChange(context, () =>
      readAt(ledger.ofAccounts(names), { level: 'LINEARIZABLE' }, budget, () => undefined),
    );
  return items.map((item, i) => (item instanceof ItemError ? item : withChangeKey(context, item, i)));
}
