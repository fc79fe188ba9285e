/**
 * The page's Content Security Policy only allows calls to the nodes that the cluster had when the page was loaded.
 * Other nodes are therefore called through a hidden frame, which is loaded from the node that served the page. Whenever
 * the membership changes, the frame is reloaded and gets an up-to-date policy.
 */
let frame: HTMLIFrameElement | undefined;
let requestedUrls = '';
let reachableUrls: ReadonlySet<string> = new Set();

/**
 * Reloads the frame if the member URLs have changed. Call it with the URLs that the page's own node has just reported.
 */
export function updateReachableNodes(urls: readonly string[]): void {
  const urlList = [...urls].sort().join(' ');
  if (urlList === requestedUrls) return;
  requestedUrls = urlList;
  const newFrame = document.createElement('iframe');
  newFrame.hidden = true;
  newFrame.src = '/reach';
  newFrame.addEventListener('load', () => {
    // If the frame's document is inaccessible, the browser is showing its own error page. That means that the node did
    // not answer.
    if (newFrame.contentDocument === null) {
      newFrame.remove();
      requestedUrls = '';
      return;
    }
    // Removing the old frame aborts its requests in flight. The log view then reconnects.
    frame?.remove();
    frame = newFrame;
    reachableUrls = new Set(urls);
  });
  document.body.append(newFrame);
}

export function isReachable(url: string): boolean {
  return reachableUrls.has(url);
}

/** Like `fetch`, but for a URL on another node. */
export function fetchFromOtherNode(url: string, init: RequestInit): Promise<Response> {
  return (frame?.contentWindow ?? window).fetch(url, init);
}
