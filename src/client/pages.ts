/**
 * Yields the pages of a list, and reads each one only when it is needed. An empty page does not end the list, because a
 * server limits how many rows it examines for one page.
 */
export async function* pagesOf<Options extends { readonly pageToken?: string }, Page extends { nextPageToken: string }>(
  options: Options,
  readPage: (options: Options) => Promise<Page>,
): AsyncGenerator<Page, void, undefined> {
  let page = await readPage(options);
  yield page;
  while (page.nextPageToken !== '') {
    page = await readPage({ ...options, pageToken: page.nextPageToken });
    yield page;
  }
}
