/** The search box on every page. It finds a transfer by id, or accounts by name prefix. */
import { type CallError, get } from './api';
import { fieldValue } from './form-field';

export function Search() {
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const text = fieldValue(event, 'sought');
    if (text !== '') void routeFor(text).then((route) => (location.hash = route));
  };
  return (
    <form role="search" onSubmit={submit}>
      <input
        name="sought"
        type="search"
        data-search
        aria-label="Find an account or a transfer"
        placeholder="Bob, or an id"
      />
    </form>
  );
}

async function routeFor(text: string): Promise<string> {
  const encoded = encodeURIComponent(text);
  for (const kind of ['transfers', 'accounts']) {
    if (await exists(`/api/v1/${kind}/${encoded}`)) return `#/${kind}/${encoded}`;
  }
  return `#/find/${encoded}`;
}

/** Also resolves to true on other errors, so that the target page can show the error. */
async function exists(path: string): Promise<boolean> {
  return get(path).then(
    () => true,
    (error: CallError) => error.status !== 404 && error.status !== 400,
  );
}
