import { apiPath, CallError, write } from '../api/http';
import { type Account } from '../api/types';
import { useIsAllowed } from '../api/use-access';
import { dayAfter, dayOf, formatDay, LAST_DAY } from '../format/time';
import { CHOSEN_ZONE_PARAMETER, zoneOfWrites } from '../format/time-zone';
import { link } from '../shell/router';
import { FormDialog, type FormValues, WithDialog } from '../ui/dialog';
import { Field, parseLabels } from '../ui/fields';

const MAX_PRIORITY = 100;

async function openGrant(owner: Account, { name = '', day = '', priority = '', labels = '' }: FormValues) {
  if (name.split(':').some((segment) => segment.trim() === '')) throw new Error('Type a name, such as “trial”.');
  if (day > LAST_DAY)
    throw new Error(
      `The last day can be ${formatDay(LAST_DAY)} at the latest. Leave it empty if the grant never expires.`,
    );
  // The API accepts an expiry in the past, for imports. Here it is a typing error, and the terms cannot be corrected.
  if (day !== '' && day < dayOf(Date.now())) throw new Error('The last day is already over. Choose a later one.');
  if (!/^\d+$/.test(priority.trim()) || Number(priority) > MAX_PRIORITY)
    throw new Error(`The priority is a whole number from 0 to ${MAX_PRIORITY}.`);
  const account = await write<Account>(apiPath(['accounts']), {
    name: `${owner.name}:${name.trim()}`,
    ledger: owner.ledger,
    labels: parseLabels(labels),
    ...CHOSEN_ZONE_PARAMETER,
    grant: { of: owner.name, priority: Number(priority), ...(day !== '' && { expires_at: dayAfter(day) }) },
  }).catch((error: unknown) => {
    if (!(error instanceof CallError) || error.code !== 'account_not_in_chart') throw error;
    const advice = `Choose a name that matches one, or add a pattern such as ${owner.name}:* with “ledger chart set”.`;
    throw new Error(`The chart of ${owner.ledger} is strict, and has no pattern for this grant. ${advice}`, {
      cause: error,
    });
  });
  location.hash = link(['accounts', account.name]);
}

function GrantDialog({ owner, close }: { owner: Account; close: () => void }) {
  return (
    <FormDialog
      title={`Open a grant of ${owner.name}`}
      action="Open"
      close={close}
      submit={(values) => openGrant(owner, values)}
    >
      <p class="muted">
        A grant holds credits that are spent before the owner’s own money. Its terms cannot be changed later.
      </p>
      <Field label="Name" name="name" placeholder="trial" hint={`It is appended to “${owner.name}:”.`} required />
      <Field
        label={`Last day (${zoneOfWrites()})`}
        name="day"
        type="date"
        hint="The grant expires at the end of this day. Leave it empty if it never expires."
      />
      <Field label="Priority" name="priority" initial="50" hint="From 0 to 100. Lower numbers are spent first." />
      <Field label="Labels" name="labels" placeholder="campaign=spring" />
    </FormDialog>
  );
}

export function OpenGrant({ owner }: { owner: Account }) {
  if (!useIsAllowed('open') || owner.grant) return null;
  return <WithDialog label="Open a grant">{(close) => <GrantDialog owner={owner} close={close} />}</WithDialog>;
}
