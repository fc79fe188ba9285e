/** Follows the time zone of the ledger on the page, and lets the user choose another or change the ledger's. */
import { useEffect } from 'preact/hooks';
import { apiPath, get, write } from '../api/http';
import { Store, useStore } from '../api/store';
import { reloadAll, useAsync } from '../api/use-loaded';
import { CHOSEN_ZONE, showLedgerZone, shownZone, ZONE_KEY } from '../format/time-zone';
import { FormDialog, WithDialog } from '../ui/dialog';
import { SelectField } from '../ui/fields';

type LedgerZones = ReadonlyMap<string, string>;

/** A page without a ledger keeps the zone of the one before it. */
const lastLedger = new Store<string | undefined>(undefined);
let ledgerZones: LedgerZones = new Map();

export function useZoneOfLedger(code: string | undefined): void {
  useEffect(() => {
    if (code !== undefined) lastLedger.set(code);
  }, [code]);
}

async function loadLedgerZones(): Promise<LedgerZones> {
  const { ledgers } = await get<{ ledgers: { code: string; time_zone?: string }[] }>(apiPath(['ledgers']));
  return new Map(ledgers.map(({ code, time_zone: zone = 'UTC' }) => [code, zone]));
}

/** Updates the zone that all formats use, and returns it. A page must be rendered anew when it changes. */
export function useShownZone(mayRead: boolean): string {
  const { value } = useAsync(`zones ${mayRead}`, () => (mayRead ? loadLedgerZones() : Promise.resolve(ledgerZones)));
  const code = useStore(lastLedger);
  ledgerZones = value ?? ledgerZones;
  const firstZone = [...ledgerZones.values()].find((zone) => zone !== 'UTC');
  showLedgerZone(ledgerZones.get(code ?? '') ?? firstZone ?? 'UTC', firstZone !== undefined);
  return `${shownZone()} ${firstZone !== undefined}`;
}

/** The current zone comes first, and then that of the browser. */
function zoneOptions(current: string): Record<string, string> {
  const own = Intl.DateTimeFormat().resolvedOptions().timeZone;
  return Object.fromEntries([current, own, 'UTC', ...Intl.supportedValuesOf('timeZone')].map((name) => [name, name]));
}

const LEDGERS_OWN = 'ledger';

function changeTimeZone(name: string): void {
  if (name === LEDGERS_OWN) localStorage.removeItem(ZONE_KEY);
  else localStorage.setItem(ZONE_KEY, name);
  location.reload();
}

export function ZoneChoice() {
  const own = { [LEDGERS_OWN]: 'The zone of each ledger' };
  return (
    <WithDialog label={`Times in ${shownZone().replace(/.*\//, '').replaceAll('_', ' ')}`}>
      {(close) => (
        <FormDialog
          title="Choose the zone of all dates and times"
          action="Use this zone"
          close={close}
          submit={async ({ zone = LEDGERS_OWN }) => changeTimeZone(zone)}
        >
          <SelectField
            label="Time zone"
            name="zone"
            options={
              CHOSEN_ZONE
                ? { [CHOSEN_ZONE]: CHOSEN_ZONE, ...own, ...zoneOptions(CHOSEN_ZONE) }
                : { ...own, ...zoneOptions(shownZone()) }
            }
          />
        </FormDialog>
      )}
    </WithDialog>
  );
}

export function LedgerZoneSetting({ ledger }: { ledger: string }) {
  return (
    <WithDialog label="Set the ledger's zone">
      {(close) => (
        <FormDialog
          title={`Set the time zone of ${ledger}`}
          action="Save"
          close={close}
          submit={({ zone }) =>
            write(apiPath(['ledgers', ledger]), { time_zone: zone }, 'PATCH')
              .then(close)
              .then(reloadAll)
          }
        >
          <SelectField label="Time zone" name="zone" options={zoneOptions(ledgerZones.get(ledger) ?? 'UTC')} />
          <small>
            It applies to everybody's days from now on. No stored time, closed period or spending limit changes.
          </small>
        </FormDialog>
      )}
    </WithDialog>
  );
}
