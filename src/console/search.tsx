/** The search box on every page. It finds a transfer by id, or accounts by name prefix. */
import { type CallError, get } from './api';
import { typedIn } from './form-field';

export function Search() {
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const text = typedIn(event, 'sought');
    if (text !== '') void placeOf(text).then((place) => (location.hash = place));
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

async function placeOf(text: string): Promise<string> {
  const word = encodeURIComponent(text);
  for (const kind of ['transfers', 'accounts']) {
    if (await exists(`/api/v1/${kind}/${word}`)) return `#/${kind}/${word}`;
  }
  return `#/find/${word}`;
}

/** Also resolves to true on other errors, so that the target page can show the error. */
async function exists(path: string): Promise<boolean> {
  return get(path).then(
    () => true,
    (error: CallError) => error.status !== 404 && error.status !== 400,
  );
}
