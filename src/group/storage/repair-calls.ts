import { join } from 'node:path';
import type { LogStore } from '../../log/log-store';
import { salvageEntries } from '../../log/repair/segment-salvage';
import type { NodeId } from '../../raft/core';
import type { IncomingCall, PeerTransport } from '../../raft/transport';
import type { Quarantine } from '../integrity/quarantine';
import { type CallMember, PEER_CALLS } from '../peers/peer-calls';
import { type Salvage, serveEntries } from '../peers/peer-entries';
import { PeerFiles, serveFiles } from '../peers/peer-files';
import type { GroupRecoveryOptions } from './group-recovery';
import type { FileCopies } from './group-storage';

export interface RepairCallsOptions extends Pick<GroupRecoveryOptions, 'group' | 'data' | 'peers'> {
  readonly transport: Pick<PeerTransport, 'call' | 'handleInGroup'>;
  readonly livePeers: () => readonly NodeId[];
  readonly nameOf: (id: NodeId) => string;
  readonly archivedRuns?: FileCopies | undefined;
}

interface OpenGroup {
  readonly log: LogStore;
  readonly replica: { status(): { readonly commit: number } };
  readonly quarantine: Quarantine;
}

/**
 * The calls with which the members of a group repair each other. They are served before the group is open, because
 * members that are all damaged would otherwise wait for each other.
 */
export class RepairCalls {
  /** Undefined while the group is being opened. */
  group: OpenGroup | undefined;

  constructor(private readonly options: RepairCallsOptions) {
    const { group, data, transport } = options;
    const folder = data.groupFolder(group);
    const salvage: Salvage = (wanted) => salvageEntries(data.files, join(folder, 'log'), wanted);
    transport.handleInGroup(group, PEER_CALLS.entries, ({ body }) =>
      serveEntries(this.group?.log, this.group?.replica.status().commit ?? 0, body, salvage),
    );
    const files = ({ body }: IncomingCall): Promise<Buffer> => serveFiles(data.files, folder, body);
    transport.handleInGroup(group, PEER_CALLS.files, (call) =>
      (this.group?.quarantine.guardHandler(files) ?? files)(call),
    );
  }

  readonly peers = (): readonly NodeId[] =>
    this.group ? this.options.livePeers() : (this.options.peers?.peers() ?? []);

  readonly call: CallMember = (to, method, body, timeoutMs) =>
    this.options.transport.call(to, this.options.group, method, body, { timeoutMs });

  readonly runCopies = (): readonly FileCopies[] => {
    const { archivedRuns, nameOf } = this.options;
    const peers = this.peers().map((peer) => new PeerFiles(this.call, peer, this.group ? nameOf(peer) : peer));
    return archivedRuns ? [...peers, archivedRuns] : peers;
  };
}
