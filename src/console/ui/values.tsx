/** Components that display amounts, times, ids, labels and states in the same way on every page. */
import { type ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { formatAmount, isPositive } from '../format/money';
import { formatTime } from '../format/time';
import { link } from '../shell/router';
import { Icon } from './icon';

export type Tone = 'good' | 'warning' | 'bad' | 'info' | 'neutral';

/**
 * Maximum displayed length of an id. Longer ids are shortened in the middle, because different ids can share either
 * their beginning or their end.
 */
const MAX_ID_LENGTH = 24;

export function Badge({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return <span class={`badge ${tone}`}>{children}</span>;
}

export function Amount({
  value,
  ledger,
  isChange = false,
}: {
  value: string;
  ledger: string | null;
  isChange?: boolean;
}) {
  const isGain = isChange && isPositive(value);
  return (
    <span class={isGain ? 'amount gain' : 'amount'}>
      {isGain && '+'}
      {formatAmount(value)} <span class="currency">{ledger}</span>
    </span>
  );
}

/** An amount that is null if there is no limit. */
export function Limit({ value, ledger }: { value: string | null; ledger: string }) {
  return value === null ? <>No limit</> : <Amount value={value} ledger={ledger} />;
}

export function Time({ micros, withSeconds = false }: { micros: number; withSeconds?: boolean }) {
  const ms = Math.floor(micros / 1_000);
  const isoTime = new Date(ms).toISOString();
  return (
    <time dateTime={isoTime} title={isoTime}>
      {formatTime(ms, withSeconds)}
    </time>
  );
}

export function shortId(id: string): string {
  const characters = [...id];
  return characters.length > MAX_ID_LENGTH ? `${characters.slice(0, 8).join('')}…${characters.slice(-6).join('')}` : id;
}

export function Id({ id, href }: { id: string; href?: string | undefined }) {
  return (
    <span class="id">
      {href === undefined ? (
        <span title={id}>{shortId(id)}</span>
      ) : (
        <a href={href} title={id}>
          {shortId(id)}
        </a>
      )}
      <CopyButton text={id} />
    </span>
  );
}

export function CopyButton({ text }: { text: string }) {
  const [isCopied, setCopied] = useState(false);
  const copy = async (): Promise<void> => {
    if (isSecureContext) await navigator.clipboard.writeText(text);
    else copyWithoutClipboardApi(text);
    setCopied(true);
  };
  return (
    <button
      type="button"
      class="icon-button copy"
      aria-label={isCopied ? 'Copied' : `Copy ${text}`}
      onClick={() => void copy()}
      onBlur={() => setCopied(false)}
    >
      <Icon name={isCopied ? 'check' : 'copy'} />
    </button>
  );
}

/** Copies text without the Clipboard API, which browsers offer only over HTTPS and on localhost. */
function copyWithoutClipboardApi(text: string): void {
  const onCopy = (event: ClipboardEvent): void => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', onCopy, { once: true });
  document.execCommand('copy');
}

/** Lets a long account name wrap after a colon. */
export function Name({ name }: { name: string }) {
  return (
    <>
      {name.split(/(?<=:)/).map((part, i) => (
        <>
          {i > 0 && <wbr />}
          {part}
        </>
      ))}
    </>
  );
}

/** A link to an account. `name` is empty if the account is the payee of a refused send that had several payees. */
export function AccountLink({ name }: { name: string }) {
  if (name === '') return <span class="muted">Not recorded</span>;
  return (
    <a class="account" href={link(['accounts', name])}>
      <Name name={name} />
    </a>
  );
}

/** Shows labels. Each label links to the list of all items with that label. */
export function Labels({
  labels,
  page,
}: {
  labels: Readonly<Record<string, string>>;
  page: 'transactions' | 'accounts';
}) {
  return (
    <span class="labels">
      {Object.entries(labels).map(([key, value]) => (
        <a key={key} href={link([page], { label: `${key}=${value}` })}>
          <span class="muted">{key}</span> {value}
        </a>
      ))}
    </span>
  );
}
