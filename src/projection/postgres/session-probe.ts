/**
 * Finds out whether a proxy gives each client a session of its own. Settings, prepared statements and advisory locks
 * need that. Neon's proxy and poolers in session mode do so, whereas a pooler in transaction mode does not.
 */
import { type Client } from 'pg';

/**
 * The order in which two clients ask for their session. A pooler that reuses the most recent session gives both the same
 * one. The order is irregular, so that a pooler that rotates its sessions cannot give each client the same one each time.
 */
const TURNS = [0, 0, 1, 1, 0, 1, 0, 0, 1, 0, 1, 1] as const;

/** A proxy may lead to several servers, which can have equal process ids. */
const SESSION_SQL = `SELECT concat_ws(' ', pg_backend_pid(), extract(epoch FROM pg_postmaster_start_time())) AS session`;

/** Returns true if each of two clients of one address keeps a session of its own from one transaction to the next. */
export async function haveOwnSessions(clients: readonly [Client, Client]): Promise<boolean> {
  const sessions: (string | undefined)[] = [];
  for (const turn of TURNS) {
    const session = (await clients[turn].query<{ session: string }>(SESSION_SQL)).rows[0]?.session;
    sessions[turn] ??= session;
    if (session !== sessions[turn] || session === sessions[1 - turn]) return false;
  }
  return true;
}
