import { type LedgerClient, LedgerError, type ServerStatus } from '../../client';

/** `name` is undefined if the address belongs to no known member. */
export type MemberStatus = ServerStatus & { readonly name: string | undefined };

/**
 * Returns the status of every member. `client.status()` leaves out the members that are known to be down.
 * @param warn called if the members cannot be listed
 */
export async function memberStatuses(
  client: LedgerClient<'return'>,
  { stateHash = false, ...limits }: { readonly stateHash?: boolean; readonly timeoutMs?: number },
  warn: (line: string) => void,
): Promise<MemberStatus[]> {
  const [servers, listed] = await Promise.all([
    client.status({ stateHash, ...limits }),
    orError(client.members(limits)),
  ]);
  if (listed instanceof LedgerError) warn(`Nodes that are down may be missing: ${listed.message}`);
  const members = listed instanceof LedgerError ? [] : listed.filter(({ suffrage }) => suffrage !== 'none');
  const asked = servers.map((server) => ({
    ...server,
    name: server.status?.nodeName ?? members.find(({ rpcAddress }) => rpcAddress === server.address)?.name,
  }));
  const missing = members
    .filter(({ name }) => !asked.some((server) => server.name === name))
    .map(({ name, rpcAddress: address, liveness }) => {
      const error = new LedgerError('UNAVAILABLE', 'NOT_CONNECTED', `The cluster lists ${name} as ${liveness}.`);
      return { name, address, error };
    });
  return [...asked, ...missing];
}

/** Resolves to the error of a failed call, for commands that can still show a part of their result. */
export function orError<T>(call: Promise<T>): Promise<T | LedgerError> {
  return call.catch((error: unknown) => {
    if (error instanceof LedgerError) return error;
    throw error;
  });
}
