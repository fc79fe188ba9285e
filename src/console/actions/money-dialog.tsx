/** The dialog for every action that moves money. It shows a form, then a dry run, and then sends the request. */
import { type ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { CallError, write } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { reloadAll } from '../api/use-loaded';
import { loadDebitNormal, onNormalSide } from '../books/account-signs';
import { isPositive } from '../format/money';
import { sentenceCase } from '../format/text';
import { loadGrantsAmong } from '../grants/grant-reads';
import { FormDialog, type FormValues } from '../ui/dialog';
import { Notice } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { Amount, Name } from '../ui/values';
import { forgetId, idFor, rememberId, unansweredRequest } from './request-ids';

type PathAndBody = readonly [path: string, body: object];

export interface MoneyRequest {
  readonly dryRun: PathAndBody;
  readonly commit: PathAndBody;
  /** The page to open afterwards. */
  readonly href?: string;
  /** The accounts of each listed transfer, and what a void releases. The result of a dry run does not name them. */
  readonly parties?: readonly { readonly from: string; readonly to: string; readonly released?: string }[];
}

interface Leg {
  readonly from?: string | null;
  readonly to?: string | null;
  readonly amount_moved: string | null;
  readonly amount_held: string | null;
}

interface DryRun {
  readonly result: string;
  readonly message: string;
  readonly replayed: boolean;
  readonly transfers: readonly Leg[];
  readonly balances: readonly {
    readonly account: string;
    readonly ledger: string;
    readonly posted: string;
    readonly available: string | null;
    readonly spendable?: string;
  }[];
}

interface Review {
  readonly id: string;
  readonly content: string;
  readonly request: MoneyRequest;
  readonly dryRun: DryRun;
  /** The payees that are expired grants. */
  readonly expiredPayees: readonly string[];
}

const BALANCE_COLUMNS: readonly Column<DryRun['balances'][number]>[] = [
  {
    title: 'Account',
    cell: ({ account, spendable, ledger }) => (
      <>
        <Name name={account} />
        {spendable !== undefined && (
          <small>
            Spendable with grants: <Amount value={spendable} ledger={ledger} />
          </small>
        )}
      </>
    ),
  },
  {
    title: 'Available',
    isNumber: true,
    isOptional: true,
    cell: ({ available, ledger }) => (available === null ? 'No limit' : <Amount value={available} ledger={ledger} />),
  },
  { title: 'New balance', isNumber: true, cell: ({ posted, ledger }) => <Amount value={posted} ledger={ledger} /> },
];

/** Gives the new balances the signs that the pages of their accounts will show. */
async function withNormalBalances(dryRun: DryRun): Promise<DryRun> {
  if (dryRun.result !== 'ok') return dryRun;
  const balances = await inParallel(dryRun.balances, async (balance) => {
    const isDebitNormal = await loadDebitNormal(balance.ledger, [balance.account]);
    return { ...balance, posted: onNormalSide(balance.posted, isDebitNormal(balance.account)) };
  });
  return { ...dryRun, balances };
}

/** A refund goes back to the grant that paid, even if that has expired since. */
async function expiredPayeesOf({ result, transfers }: DryRun, { parties }: MoneyRequest): Promise<string[]> {
  const payees = transfers.flatMap(
    (leg, i) => (isPositive(leg.amount_moved ?? '') && (leg.to ?? parties?.[i]?.to)) || [],
  );
  const grants = await loadGrantsAmong(result === 'ok' ? payees : []);
  return grants.filter((account) => account.grant_expired).map(({ name }) => name);
}

function Preview({ review: { dryRun, request, expiredPayees } }: { review: Review }) {
  const { result, message, replayed, transfers, balances } = dryRun;
  if (result !== 'ok')
    return (
      <Notice tone="bad">
        <strong>{sentenceCase(result)}.</strong> {message} Nothing was sent.
      </Notice>
    );
  const overdrawn = balances.filter(({ available }) => available?.startsWith('-')).map(({ account }) => account);
  const legs = transfers.map((leg, i) => ({
    ...request.parties?.[i],
    ...leg,
    amount: [leg.amount_moved, leg.amount_held].find((value) => isPositive(value ?? '')),
  }));
  const ledgerOf = (leg: Leg): string | null =>
    balances.find(({ account }) => account === leg.from || account === leg.to)?.ledger ?? null;
  const columns: Column<(typeof legs)[number]>[] = [
    { title: 'From', cell: ({ from }) => <Name name={from ?? ''} /> },
    { title: 'To', cell: ({ to }) => <Name name={to ?? ''} /> },
    {
      title: 'Amount',
      isNumber: true,
      cell: (leg) => {
        const value = leg.amount ?? leg.released;
        if (value === undefined) return 'Released';
        return (
          <>
            <Amount value={value} ledger={ledgerOf(leg)} />
            {leg.amount === undefined && <small>Released</small>}
          </>
        );
      },
    },
  ];
  return (
    <>
      <Notice tone="info">
        {replayed
          ? 'Your earlier attempt succeeded. Confirming changes nothing.'
          : 'This is a dry run. Nothing changes until you confirm.'}
      </Notice>
      {overdrawn.length > 0 && <Notice tone="warning">This leaves {overdrawn.join(', ')} overdrawn.</Notice>}
      {expiredPayees.length > 0 && (
        <Notice tone="warning">
          Money goes to an expired grant, where its owner cannot spend it: {expiredPayees.join(', ')}.
        </Notice>
      )}
      <Table label="Transfers" columns={columns} rows={legs} emptyState={<p>This moves no money.</p>} />
      <Table label="Balances afterwards" columns={BALANCE_COLUMNS} rows={balances} />
    </>
  );
}

async function commit({ id, content, request }: Review): Promise<void> {
  rememberId(content, id, request);
  try {
    await write(...request.commit);
  } catch (error) {
    if (error instanceof CallError && error.isOutcomeUnknown) {
      throw new Error(
        `${error.message} The request may have been applied. Confirm again to find out; it is never applied twice.`,
        { cause: error },
      );
    }
    // Forget the id only after the ledger has refused the request (422). After any other error, such as a rate limit,
    // an earlier attempt may have been applied, so a retry must use the same id.
    if (error instanceof CallError && error.status === 422) forgetId(content);
    throw error;
  }
  forgetId(content);
}

/** These refusals say that a hold has ended or shrunk, so a request that is still under way would get them too. */
const OUTDATED_RESULTS = [
  'pending_transfer_expired',
  'pending_transfer_already_voided',
  'pending_transfer_already_posted',
  'pending_transfer_amount_exceeded',
  'reversed_transfer_amount_exceeded',
];

interface MoneyDialogProps {
  readonly title: string;
  readonly close: () => void;
  readonly requestOf: (values: FormValues, id: string) => MoneyRequest;
  /**
   * Computes the request to send from the ledger's current state. The result of `requestOf` then only identifies the
   * request, so that a repetition gets the same id although the first attempt has changed that state.
   */
  readonly compute?: ((values: FormValues, id: string) => MoneyRequest) | undefined;
  readonly children: ComponentChildren;
}

export function MoneyDialog({ title, close, requestOf, compute = requestOf, children }: MoneyDialogProps) {
  const [review, setReview] = useState<Review>();
  const submit = async (values: FormValues): Promise<void> => {
    if (review) {
      await commit(review);
      close();
      if (review.request.href === undefined) reloadAll();
      else location.hash = review.request.href;
      return;
    }
    const content = JSON.stringify(requestOf(values, '').commit);
    const id = idFor(content);
    const request = unansweredRequest<MoneyRequest>(id) ?? compute(values, id);
    const [path, body] = request.dryRun;
    const dryRun = await write<DryRun>(path, { ...body, dry_run: true });
    // A computed request that the ledger now refuses may be out of date, and must not block the next attempt.
    const isFinal = dryRun.replayed || (compute !== requestOf && OUTDATED_RESULTS.includes(dryRun.result));
    if (isFinal && !['ok', 'transfer_under_way'].includes(dryRun.result)) forgetId(content);
    const [shown, expiredPayees] = await Promise.all([withNormalBalances(dryRun), expiredPayeesOf(dryRun, request)]);
    setReview({ id, content, request, dryRun: shown, expiredPayees });
  };
  return (
    <FormDialog
      title={title}
      action={review ? 'Confirm' : 'Review'}
      isBlocked={review !== undefined && review.dryRun.result !== 'ok'}
      close={close}
      back={review && (() => setReview(undefined))}
      submit={submit}
    >
      <div class="stack" hidden={review !== undefined}>
        {children}
      </div>
      {review && <Preview review={review} />}
    </FormDialog>
  );
}
