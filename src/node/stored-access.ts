import type { GroupRuntime } from '../group/group-runtime';
import { systemCommandsOf } from '../group/storage/system-commands';
import type { LedgerReader } from '../ledger/reader';
import { type EventLog, systemClock } from '../platform/environment';

export type AccessSettings = Pick<LedgerReader, 'accessKey' | 'accessKeys' | 'isAccessKeyName' | 'accessPolicy'>;

/** Callers without credentials can cause a scan of the log, so its result is reused for this long. */
const REUSE_MS = 10_000;
const READ_BYTES = 1 << 20;

/**
 * Finds the access keys and the policy on this node's disk. A node that restarts without a majority
 * cannot apply its log, but must still tell its operators from strangers when they ask what is wrong.
 */
export class StoredAccess {
  private lastScan: Promise<AccessSettings | undefined> | undefined;
  private expiresAt = -Infinity;

  /** @param first returns group 0, once it is open */
  constructor(
    private readonly first: () => GroupRuntime | undefined,
    private readonly events: EventLog,
  ) {}

  /** Resolves to undefined if the log is unreadable, or if it ends before this node has joined the cluster. */
  async read(): Promise<AccessSettings | undefined> {
    const group = this.first();
    if (!group || !hasJoined(group)) return undefined;
    if (systemClock.monotonicMs() < this.expiresAt) return this.lastScan;
    this.expiresAt = Infinity;
    this.lastScan = scanAccess(group)
      .catch((error: unknown) => void this.events.warn({ err: error }, 'the access keys in the log were not read'))
      .finally(() => (this.expiresAt = systemClock.monotonicMs() + REUSE_MS));
    return this.lastScan;
  }
}

/** Whether the log reaches the entry that made this node a member. */
function hasJoined({ replica }: GroupRuntime): boolean {
  return replica.status().configuration.servers.some(({ id }) => id === replica.id);
}

/** Reads the settings as of the end of the log, whether that is applied or not. */
async function scanAccess({ log, machine: { reader }, replica }: GroupRuntime): Promise<AccessSettings> {
  const keys = new Map(reader.accessKeys().map((key) => [key.name, key]));
  const revoked = new Set<string>();
  let policy = reader.accessPolicy();
  const last = log.lastIndex;
  for (let next = replica.appliedIndex + 1; next <= last;) {
    const batches = await log.read(next, READ_BYTES);
    if (batches.length === 0) break;
    next += batches.length;
    for (const command of batches.flatMap(systemCommandsOf)) {
      if (command.kind === 'set_access_policy') policy = command.policy;
      if (command.kind === 'revoke_access_key' && keys.delete(command.name)) revoked.add(command.name);
      if (command.kind === 'create_access_key' && !keys.has(command.name))
        keys.set(command.name, { ...command, createdAt: 0 });
    }
  }
  return {
    accessPolicy: () => policy,
    accessKeys: () => [...keys.values()],
    isAccessKeyName: (name) => keys.has(name) || revoked.has(name) || reader.isAccessKeyName(name),
    accessKey: (hash) => [...keys.values()].find((key) => key.hash.equals(hash)),
  };
}
