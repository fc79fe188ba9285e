import { type ComponentChildren } from 'preact';
import { apiPath, get } from '../api/http';
import { type Accounts } from '../api/types';
import { useAsync } from '../api/use-loaded';
import { Page } from '../ui/layout';
import { Empty, Loading } from '../ui/states';
import { setQuery, useRoute } from './router';
import { useZoneOfLedger } from './zone-choice';

const LAST_LEDGER_KEY = 'ledger';

/** The ledger codes that the previous page loaded. They are kept so that the next page can request its data at once. */
let cachedLedgerCodes: readonly string[] | undefined;

/**
 * Returns the codes of the ledgers. The ledger of the oldest account comes first, so that an unused ledger does not
 * become the default.
 */
async function loadLedgers(): Promise<readonly string[]> {
  const [{ ledgers }, { accounts }] = await Promise.all([
    get<{ ledgers: { code: string }[] }>(apiPath(['ledgers'])),
    get<Accounts>(apiPath(['accounts'], { page_size: 1 })),
  ]);
  cachedLedgerCodes = [...new Set([...accounts.map(({ ledger }) => ledger), ...ledgers.map(({ code }) => code)])];
  return cachedLedgerCodes;
}

interface LedgerPageProps {
  readonly title: string;
  readonly actions?: (ledger: string) => ComponentChildren;
  /** `codes` has the codes of all ledgers, once they are loaded. */
  readonly children: (ledger: string, codes: readonly string[]) => ComponentChildren;
}

/** A page about a single ledger. It shows the ledger in the URL or, by default, the ledger that was chosen last. */
export function LedgerPage({ title, actions, children }: LedgerPageProps) {
  const ledgerInUrl = useRoute().query['ledger'];
  const { value, error } = useAsync('ledgers', loadLedgers);
  const ledgers = {
    value: error ? value : (value ?? cachedLedgerCodes ?? (ledgerInUrl === undefined ? undefined : [ledgerInUrl])),
    error,
  };
  const codes = ledgers.value ?? [];
  const ledger = ledgerInUrl ?? codes.find((code) => code === sessionStorage.getItem(LAST_LEDGER_KEY)) ?? codes[0];
  useZoneOfLedger(ledger);
  const selectLedger = (code: string): void => {
    sessionStorage.setItem(LAST_LEDGER_KEY, code);
    setQuery({ ledger: code });
  };
  const controls = ledger !== undefined && (
    <>
      <select aria-label="Ledger" value={ledger} onChange={(event) => selectLedger(event.currentTarget.value)}>
        {codes.map((code) => (
          <option key={code}>{code}</option>
        ))}
      </select>
      {actions?.(ledger)}
    </>
  );
  return (
    <Page title={title} actions={controls}>
      <Loading of={ledgers}>
        {() =>
          ledger === undefined ? (
            <Empty title="No ledgers yet">
              Create one with <code>ledger create-ledger</code>.
            </Empty>
          ) : (
            children(ledger, codes)
          )
        }
      </Loading>
    </Page>
  );
}
