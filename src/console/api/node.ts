/**
 * Tracks which node the console calls. This is the node that served the page or, while that node is down, another node.
 */
import { Store } from './store';

/** Base URL of the node that served the page. It is empty, so that requests use relative URLs. */
export const HOME_NODE_URL = '';

export const nodeUrl = new Store(HOME_NODE_URL);

export function currentNode(): string {
  return nodeUrl.value;
}
