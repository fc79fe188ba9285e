import { MAX_MINOR } from '../commands/amounts';
import { ACCOUNT_WAS_FORCED } from '../tables/account-table';
import { HoldStatus } from '../tables/hold-table';
import { invariant } from '../invariant';
import { type Tables } from '../tables/tables';
import { TransferExtras } from '../tables/transfer-extras';
import { usesExistingHold } from '../tables/cross-transfer-table';

/**
 * Checks the invariants that must hold after every record. The check covers the whole state and uses exact integers.
 * Used by tests and by `ledger-node verify`. Throws InvariantViolation with a message that names the account or ledger.
 */
export function assertInvariants(tables: Tables): void {
  const sums = tables.ledgers.all().map(() => ({ debits: 0n, credits: 0n, debitsHeld: 0n, creditsHeld: 0n }));
  const { accounts } = tables;
  for (let handle = 1; handle <= accounts.count; handle++) {
    const sum = sums[accounts.ledgerOf(handle) - 1];
    invariant(sum !== undefined, `Account ${handle} belongs to a ledger that does not exist.`);
    sum.debits += accounts.debitsPosted(handle);
    sum.credits += accounts.creditsPosted(handle);
    sum.debitsHeld += accounts.debitsPending(handle);
    sum.creditsHeld += accounts.creditsPending(handle);
    assertWithinLimits(tables, handle);
    if (!accounts.isAbandoned(handle)) assertNameIsIndexed(tables, handle);
    invariant(
      !accounts.isProvisional(handle) || accounts.debitsPosted(handle) + accounts.creditsPosted(handle) === 0n,
      `Account ${handle} has postings, although it is provisional.`,
    );
  }
  sums.forEach((sum, i) => {
    const code = tables.ledgers.byNumber(i + 1)?.code ?? '';
    invariant(sum.debits === sum.credits, `The posted balances of ledger ${code} do not sum to zero.`);
    invariant(sum.debitsHeld === sum.creditsHeld, `The holds of ledger ${code} do not sum to zero.`);
  });
  assertPostedTotals(tables);
  assertReversedTotals(tables);
}

function assertWithinLimits(tables: Tables, handle: number): void {
  const { accounts, limits } = tables;
  const debits = accounts.debitsPosted(handle);
  const credits = accounts.creditsPosted(handle);
  const debitsHeld = accounts.debitsPending(handle);
  const creditsHeld = accounts.creditsPending(handle);
  const minimum = limits.minimum(accounts.limitsOf(handle));
  const maximum = limits.maximum(accounts.limitsOf(handle));
  const { received, paid } = amountsInFlight(tables, handle);
  const wasForced = accounts.flags(handle, ACCOUNT_WAS_FORCED) !== 0;
  invariant(
    wasForced ||
      minimum === undefined ||
      (credits - debits >= minimum && credits - debits - debitsHeld + received >= minimum),
    `Account ${handle} is below its minimum balance.`,
  );
  invariant(
    wasForced ||
      maximum === undefined ||
      (credits - debits <= maximum && credits + creditsHeld - debits - paid <= maximum),
    `Account ${handle} is above its maximum balance.`,
  );
  invariant(
    // The coordinator checks an in-transit account only for large amounts, and 128 bits leave room for all others.
    accounts.isInTransit(handle) || (debits + debitsHeld <= MAX_MINOR && credits + creditsHeld <= MAX_MINOR),
    `The debits or the credits of account ${handle} have more than 38 digits.`,
  );
}

/**
 * Multi-payer transactions in flight can let an account temporarily exceed its limits. Returns upper bounds for the
 * extra amounts that the account can pay and receive. A post or void in another partition is not visible here, so all
 * of the account's incoming holds are counted.
 */
function amountsInFlight(
  { accounts, crossTransfers, holds }: Tables,
  handle: number,
): { received: bigint; paid: bigint } {
  let [released, paid] = [0n, 0n];
  let hasReservations = crossTransfers.incomingReservations.of(handle).size > 0;
  for (const { multiPayer, moved, hold, kind, holdStart } of crossTransfers.outgoingHolds.of(handle).keys()) {
    if (!multiPayer) continue;
    paid += moved;
    if (kind === 'increase') {
      // A later transfer may release the increase again. If the hold is local, the increase is its payee's reservation.
      released += moved;
      hasReservations = true;
    }
    if (usesExistingHold(kind))
      released += hold === 0 ? (crossTransfers.openAt(holdStart)?.moved ?? 0n) : holds.amount(hold);
  }
  const held = accounts.creditsPending(handle);
  return { received: paid > 0n ? released + held : 0n, paid: hasReservations ? paid + held : paid };
}

function assertNameIsIndexed(tables: Tables, handle: number): void {
  const name = Buffer.from(tables.accounts.name(handle), 'utf8');
  invariant(
    tables.accounts.findName(name, 0, name.length) === handle,
    `Account ${handle} is not found under its name; two accounts have it, or the index is corrupt.`,
  );
}

/**
 * Checks that each account's posted totals equal the sums of its stored transfers, and that its pending totals equal
 * the sums of its pending holds and undecided cross-partition transfers. This shows that each id took effect exactly
 * once.
 */
function assertPostedTotals(tables: Tables): void {
  const { accounts, holds, transfers } = tables;
  const sums = [0, 1, 2, 3].map(() => new Array<bigint>(accounts.count + 1).fill(0n));
  const [debits, credits, debitsHeld, creditsHeld] = sums as [bigint[], bigint[], bigint[], bigint[]];
  transfers.forEachMovement((debit, credit, moved) => {
    if (moved === 0n) return;
    addTo(debits, debit, moved);
    addTo(credits, credit, moved);
  });
  for (let hold = transfers.origin + 1; hold <= holds.count; hold++) {
    const row = holds.transfer(hold);
    invariant(transfers.hold(row) === hold, `Hold ${hold} is not the hold of the transfer that created it.`);
    const sameAccounts = transfers.debit(row) === holds.debit(hold) && transfers.credit(row) === holds.credit(hold);
    invariant(sameAccounts, `Hold ${hold} has different accounts than the transfer that created it.`);
    if (holds.status(hold) !== HoldStatus.PENDING) continue;
    addTo(debitsHeld, holds.debit(hold), holds.amount(hold));
    addTo(creditsHeld, holds.credit(hold), holds.amount(hold));
  }
  for (const { debit, credit, amount } of reservationsOf(tables)) {
    addTo(debitsHeld, debit, amount);
    addTo(creditsHeld, credit, amount);
  }
  for (let handle = 1; handle <= accounts.count; handle++) {
    invariant(
      debits[handle] === accounts.debitsPosted(handle) && credits[handle] === accounts.creditsPosted(handle),
      `The balance of account ${handle} is not the sum of its stored transfers.`,
    );
    invariant(
      debitsHeld[handle] === accounts.debitsPending(handle) && creditsHeld[handle] === accounts.creditsPending(handle),
      `The pending totals of account ${handle} are not the sums of its pending holds.`,
    );
    const hasHolds = debitsHeld[handle] !== 0n || creditsHeld[handle] !== 0n;
    invariant(
      hasHolds === accounts.hasHolds(handle),
      `The ACCOUNT_HAS_HOLDS flag of account ${handle} does not match its holds.`,
    );
  }
}

/** The amounts that undecided cross-partition transfers have put on hold. They have no row in the table of holds. */
export function* reservationsOf({
  crossTransfers,
}: Tables): Generator<{ readonly debit: number; readonly credit: number; readonly amount: bigint }> {
  for (const { debit, credit, moved, decision, kind } of crossTransfers.open())
    if (decision === undefined && !usesExistingHold(kind)) yield { debit, credit, amount: moved };
  for (const incoming of crossTransfers.incoming()) if (incoming.status === 'held') yield incoming;
}

/** No transfer may be reversed by more than it moved, and the stored totals must match the reversals. */
function assertReversedTotals(tables: Tables): void {
  const { reversals, transfers } = tables;
  const extras = new TransferExtras();
  const check = (row: number): void => {
    let sum = 0n;
    for (let next = reversals.newest(row) + 1; next > 0;) {
      sum += transfers.moved(next - 1);
      next = transfers.readExtras(next - 1, extras).previousReversal;
    }
    invariant(
      sum === reversals.sum(row) && sum <= transfers.moved(row),
      `The reversals of the transfer in row ${row} don't add up to the stored total, or exceed what it moved.`,
    );
  };
  for (let entry = 0; entry < reversals.count; entry++) check(reversals.transfer(entry));
  tables.noteRows.forEachTransfer(check);
}

function addTo(sums: bigint[], handle: number, amount: bigint): void {
  sums[handle] = (sums[handle] ?? 0n) + amount;
}
