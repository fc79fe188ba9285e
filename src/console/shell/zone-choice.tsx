import { TIME_ZONE, ZONE_KEY } from '../format/time-zone';
import { FormDialog, WithDialog } from '../ui/dialog';
import { SelectField } from '../ui/fields';

/** The current zone comes first, and then that of the browser. */
function zoneOptions(): Record<string, string> {
  const own = Intl.DateTimeFormat().resolvedOptions().timeZone;
  return Object.fromEntries([TIME_ZONE, own, 'UTC', ...Intl.supportedValuesOf('timeZone')].map((name) => [name, name]));
}

function changeTimeZone(name: string): void {
  localStorage.setItem(ZONE_KEY, name);
  location.reload();
}

export function ZoneChoice() {
  return (
    <WithDialog label={`Times in ${TIME_ZONE.replace(/.*\//, '').replaceAll('_', ' ')}`}>
      {(close) => (
        <FormDialog
          title="Choose the zone of all dates and times"
          action="Use this zone"
          close={close}
          submit={async ({ zone = TIME_ZONE }) => changeTimeZone(zone)}
        >
          <SelectField label="Time zone" name="zone" options={zoneOptions()} />
        </FormDialog>
      )}
    </WithDialog>
  );
}
