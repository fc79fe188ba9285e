import { type ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { post } from './api';
import { fieldValue } from './form-field';
import { ErrorAlert, Loading, useLoaded } from './loading';
import { type Access, type Hold, type Transfer } from './api-types';
import { AccountLink, Table, Time, TransferLink } from './table';

const PAGE_SIZE = 100;

export function Transfers() {
  const [result, setResult] = useState('');
  const filter = result === '' ? '' : `&result=${result}`;
  const list = useLoaded<{ transfers: readonly Transfer[] }>(
    `/api/v1/transfers?newest_first=true&page_size=${PAGE_SIZE}${filter}`,
    2_000,
  );
  const open = (event: SubmitEvent): void => {
    event.preventDefault();
    const id = fieldValue(event, 'id');
    if (id !== '') location.hash = `#/transfers/${encodeURIComponent(id)}`;
  };
  return (
    <>
      <h1>Transfers</h1>
      <form onSubmit={open}>
        <label>
          Find by id <input name="id" type="search" data-search />
        </label>{' '}
        <label>
          Show{' '}
          <select value={result} onChange={(event) => setResult(event.currentTarget.value)}>
            <option value="">all</option>
            <option value="ok">done</option>
            <option value="insufficient_funds">refused for lack of money</option>
          </select>
        </label>
      </form>
      <Loading of={list}>
        {({ transfers }) => <TransferTable caption={`The newest ${PAGE_SIZE}`} transfers={transfers} />}
      </Loading>
    </>
  );
}

export function TransferView({ id }: { id: string }) {
  const transferPath = `/api/v1/transfers/${encodeURIComponent(id)}`;
  const transfer = useLoaded<Transfer>(transferPath, 2_000);
  return (
    <>
      <h1>Transfer {id}</h1>
      <Loading of={transfer}>
        {(one) => (
          <>
            <p class="balance">
              {one.amount_moved} {one.ledger}
            </p>
            <dl>
              <dt>From</dt>
              <dd>
                <AccountLink name={one.from} />
              </dd>
              <dt>To</dt>
              <dd>
                <AccountLink name={one.to} />
              </dd>
              <dt>Result</dt>
              <dd>{one.result}</dd>
              <dt>Time</dt>
              <dd>
                <Time micros={one.timestamp} />, record {one.offset}
              </dd>
              <Optional name="By" value={one.subject} />
              <Optional name="Transaction" value={one.transaction} />
              {one.hold && <HoldFields hold={one.hold} />}
              <Optional name="Original hold" value={one.pending_id} isTransfer />
              <Optional name="Reverses" value={one.reverses} isTransfer />
              {one.reversed_by.map((reversal) => (
                <Optional key={reversal} name="Reversed by" value={reversal} isTransfer />
              ))}
            </dl>
            <Actions transfer={one} transferPath={transferPath} done={transfer.reload} />
            {one.transaction !== null && <TransactionTransfers transfer={one} />}
          </>
        )}
      </Loading>
    </>
  );
}

function HoldFields({ hold }: { hold: Hold }) {
  return (
    <>
      <Optional name="Hold" value={`${hold.amount}, ${hold.status}`} />
      {hold.expires_at !== null && (
        <>
          <dt>Expires</dt>
          <dd>
            <Time micros={hold.expires_at} />
          </dd>
        </>
      )}
      <Optional name="Ended by" value={hold.resolved_by} isTransfer />
    </>
  );
}

/** How many offsets on each side are searched for the transfers of a transaction, which are contiguous in the log. */
const SEARCH_RADIUS = 100;

/** Shows the transfers that belong to the same transaction as this one. */
function TransactionTransfers({ transfer: { offset, transaction } }: { transfer: Transfer }) {
  const range = `from=${Math.max(0, offset - SEARCH_RADIUS)}&to=${offset + SEARCH_RADIUS}`;
  const list = useLoaded<{ transfers: readonly Transfer[] }>(
    `/api/v1/transfers?page_size=${2 * SEARCH_RADIUS}&${range}`,
  );
  return (
    <Loading of={list}>
      {({ transfers }) => (
        <TransferTable
          caption={`Transaction ${transaction}: all or none`}
          transfers={transfers.filter((one) => one.transaction === transaction)}
        />
      )}
    </Loading>
  );
}

/**
 * Returns the amount that a transfer moved or held. For a balancing transfer, it can be less than the requested amount.
 */
function amountOf({ amount, amount_moved: moved, hold, ledger }: Transfer): string {
  return `${hold?.amount ?? (moved !== null && /[1-9]/.test(moved) ? moved : amount)} ${ledger}`;
}

function TransferTable({ caption, transfers }: { caption: string; transfers: readonly Transfer[] }) {
  return (
    <Table
      caption={caption}
      head={['Time', 'Id', 'From', 'To', 'Amount#', 'Result']}
      rows={transfers.map((one) => [
        <Time micros={one.timestamp} />,
        <TransferLink id={one.request_id} />,
        <AccountLink name={one.from} />,
        <AccountLink name={one.to} />,
        amountOf(one),
        one.result,
      ])}
    />
  );
}

function Optional({ name, value, isTransfer = false }: { name: string; value: string | null; isTransfer?: boolean }) {
  if (value === null || value === '') return null;
  return (
    <>
      <dt>{name}</dt>
      <dd>{isTransfer ? <TransferLink id={value} /> : value}</dd>
    </>
  );
}

/** Renders its children only if the user may pay from one account to the other. */
function MayPay({
  ledger,
  from,
  to,
  children,
}: {
  ledger: string;
  from: string;
  to: string;
  children: ComponentChildren;
}) {
  const { value } = useLoaded<Access>(`/api/v1/access?${new URLSearchParams({ ledger, from, to })}`);
  return value?.transfer === true ? <>{children}</> : null;
}

/** Buttons to post, void or reverse a transfer, shown to users who have the permission. */
function Actions({ transfer, transferPath, done }: { transfer: Transfer; transferPath: string; done: () => void }) {
  const [error, setError] = useState<Error>();
  const [isBusy, setBusy] = useState(false);
  const submitAction = (action: 'post' | 'void' | 'reverse', question: string) => (): void => {
    if (!confirm(question)) return;
    setBusy(true);
    // Each click gets one id, so that a retried request cannot move money twice.
    const answered = post(`${transferPath}/${action}`, { request_id: newId() }).then(
      () => setError(undefined),
      setError,
    );
    void answered.then(() => {
      setBusy(false);
      done();
    });
  };
  const isHeld = transfer.hold?.status === 'pending';
  const canReverse = transfer.result === 'ok' && Number(transfer.amount_moved) > 0 && transfer.reversed_by.length === 0;
  const amount = amountOf(transfer);
  return (
    <>
      <ErrorAlert error={error} retry={done} />
      <p class="actions">
        {isHeld && (
          <MayPay ledger={transfer.ledger ?? ''} from={transfer.from} to={transfer.to}>
            <button disabled={isBusy} onClick={submitAction('post', `Pay ${amount} to ${transfer.to}?`)}>
              Post
            </button>
            <button disabled={isBusy} onClick={submitAction('void', `Release ${amount} to ${transfer.from}?`)}>
              Void
            </button>
          </MayPay>
        )}
        {canReverse && (
          <MayPay ledger={transfer.ledger ?? ''} from={transfer.to} to={transfer.from}>
            <button disabled={isBusy} onClick={submitAction('reverse', `Send ${amount} back to ${transfer.from}?`)}>
              Reverse
            </button>
          </MayPay>
        )}
        <a href={`#/transfers/${encodeURIComponent(transfer.request_id)}/proof`}>Proof</a>
      </p>
    </>
  );
}

/** Returns a version 7 UUID, because a ledger with `--dedup-age` accepts only ids that contain a timestamp. */
function newId(): string {
  const random = Array.from(crypto.getRandomValues(new Uint8Array(10)), (byte) => byte.toString(16).padStart(2, '0'));
  const hex = random.join('');
  return `${Date.now().toString(16).padStart(12, '0')}7${hex.slice(0, 3)}8${hex.slice(3, 18)}`;
}
