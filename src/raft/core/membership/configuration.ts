import type { Configuration, NodeId, RemovedServer, Server } from '../types';

/** Maximum number of members. The number is limited because the leader sends every entry to each member. */
export const MAX_MEMBERS = 64;

/** Maximum number of permanently removed servers that a configuration remembers. */
export const MAX_REMOVED_SERVERS = 64;

const NODE_ID_PATTERN = /^[0-9a-f]{16}$/;
/** Maximum length of a name or address, so that a corrupt payload cannot exhaust memory. */
const MAX_TEXT_LENGTH = 1024;

export const EMPTY_CONFIGURATION: Configuration = Object.freeze({
  voters: [],
  votersOutgoing: [],
  learners: [],
  servers: [],
});

/** Thrown if bytes do not encode a valid configuration. The message gives the reason. */
export class ConfigurationFormatError extends Error {
  override readonly name = 'ConfigurationFormatError';
}

export function isNodeId(value: unknown): value is NodeId {
  return typeof value === 'string' && NODE_ID_PATTERN.test(value);
}

/** Whether the node is a voter. In a joint configuration, a voter in either half counts. */
export function isVoter(configuration: Configuration, id: NodeId): boolean {
  return configuration.voters.includes(id) || configuration.votersOutgoing.includes(id);
}

export function isMember(configuration: Configuration, id: NodeId): boolean {
  return isVoter(configuration, id) || configuration.learners.includes(id);
}

export function isJoint(configuration: Configuration): boolean {
  return configuration.votersOutgoing.length > 0;
}

/** All voters and learners, without duplicates. */
export function memberIds(configuration: Configuration): NodeId[] {
  return [...new Set([...configuration.voters, ...configuration.votersOutgoing, ...configuration.learners])];
}

/**
 * Encodes a configuration as canonical JSON in UTF-8, with sorted lists and a fixed key order, so that a configuration
 * has only one encoding.
 */
export function encodeConfiguration(configuration: Configuration): Buffer {
  const canonical = canonicalConfiguration(configuration);
  return Buffer.from(
    JSON.stringify({
      voters: canonical.voters,
      votersOutgoing: canonical.votersOutgoing,
      learners: canonical.learners,
      servers: canonical.servers.map(({ id, name, rpcAddr }) => ({ id, name, rpcAddr })),
      ...removedServersField(canonical.removed?.map(({ id, name }) => ({ id, name }))),
    }),
  );
}

/** Parses and validates an encoded configuration. Throws ConfigurationFormatError if it is invalid. */
export function decodeConfiguration(bytes: Buffer): Configuration {
  let parsed: unknown;
  try {
    parsed = JSON.parse(bytes.toString('utf8'));
  } catch (error) {
    throw new ConfigurationFormatError('The configuration is not JSON.', { cause: error });
  }
  if (!isRecord(parsed)) throw new ConfigurationFormatError('The configuration is not a JSON object.');
  const configuration = canonicalConfiguration({
    voters: idList(parsed, 'voters'),
    votersOutgoing: idList(parsed, 'votersOutgoing'),
    learners: idList(parsed, 'learners'),
    servers: serverList(parsed['servers']),
    ...removedServersField(removedList(parsed['removed'])),
  });
  const problem = configurationProblem(configuration);
  if (problem !== undefined) throw new ConfigurationFormatError(problem);
  return configuration;
}

/**
 * Sorts all lists except `removed`, which stays in order of removal. Ids are ASCII, so the order is the same
 * everywhere.
 */
export function canonicalConfiguration(configuration: Configuration): Configuration {
  return {
    voters: [...configuration.voters].sort(),
    votersOutgoing: [...configuration.votersOutgoing].sort(),
    learners: [...configuration.learners].sort(),
    servers: [...configuration.servers].sort((a, b) => (a.id < b.id ? -1 : a.id > b.id ? 1 : 0)),
    ...removedServersField(configuration.removed),
  };
}

/**
 * Returns the `removed` field of a configuration. An empty list is omitted, so that a configuration without removed
 * servers has the same encoding in every program version.
 */
export function removedServersField(removed: readonly RemovedServer[] | undefined): Pick<Configuration, 'removed'> {
  return removed === undefined || removed.length === 0 ? {} : { removed };
}

/** Returns a sentence that explains why the configuration is invalid, or undefined if it is valid. */
export function configurationProblem(configuration: Configuration): string | undefined {
  const { voters, votersOutgoing, learners, servers } = configuration;
  for (const [list, name] of [
    [voters, 'voters'],
    [votersOutgoing, 'votersOutgoing'],
    [learners, 'learners'],
    [servers.map((server) => server.id), 'servers'],
    [(configuration.removed ?? []).map((server) => server.id), 'removed'],
  ] as const) {
    const invalidId = list.find((id) => !isNodeId(id));
    if (invalidId !== undefined) return `The id "${invalidId}" in ${name} is not 16 lower-case hex digits.`;
    if (new Set(list).size !== list.length) return `The list ${name} of the configuration names a server twice.`;
  }
  if (voters.length === 0 && (votersOutgoing.length > 0 || learners.length > 0)) {
    return 'The configuration has members but no voter, so nothing could ever be committed.';
  }
  const allVoters = new Set([...voters, ...votersOutgoing]);
  const duplicateId = learners.find((id) => allVoters.has(id));
  if (duplicateId !== undefined) return `Server ${duplicateId} is both a voter and a learner.`;
  const serverIds = new Set(servers.map((server) => server.id));
  const members = memberIds(configuration);
  const unlistedMember = members.find((id) => !serverIds.has(id));
  if (unlistedMember !== undefined) return `Server ${unlistedMember} is a member but has no name and address.`;
  if (serverIds.size !== members.length) return 'The configuration names a server that is not a member.';
  const removedYetListedServer = configuration.removed?.find(({ id }) => serverIds.has(id));
  if (removedYetListedServer) return `Server ${removedYetListedServer.id} is both a member and removed.`;
  if ((configuration.removed?.length ?? 0) > MAX_REMOVED_SERVERS) {
    return `The configuration has ${configuration.removed?.length} removed servers; at most ${MAX_REMOVED_SERVERS} are allowed.`;
  }
  if (members.length > MAX_MEMBERS)
    return `The configuration has ${members.length} members; at most ${MAX_MEMBERS} are allowed.`;
  return undefined;
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function idList(parsed: Record<string, unknown>, name: string): NodeId[] {
  const list = parsed[name];
  if (!Array.isArray(list)) throw new ConfigurationFormatError(`The configuration has no list "${name}".`);
  return list.map((id: unknown) => {
    if (!isNodeId(id)) throw new ConfigurationFormatError(`The list "${name}" has an item that is not a node id.`);
    return id;
  });
}

function serverList(list: unknown): Server[] {
  if (!Array.isArray(list)) throw new ConfigurationFormatError('The configuration has no list "servers".');
  return list.map((server: unknown) => {
    if (!isRecord(server)) throw new ConfigurationFormatError('A server in the configuration is not a JSON object.');
    const { id, name, rpcAddr } = server;
    if (!isNodeId(id)) throw new ConfigurationFormatError('A server in the configuration has no node id.');
    if (!isText(name) || !isText(rpcAddr)) {
      throw new ConfigurationFormatError(
        `Server ${id} has no name and address of at most ${MAX_TEXT_LENGTH} characters.`,
      );
    }
    return { id, name, rpcAddr };
  });
}

function removedList(list: unknown): RemovedServer[] {
  if (list === undefined) return [];
  if (!Array.isArray(list)) throw new ConfigurationFormatError('"removed" in the configuration is not a list.');
  return list.map((server: unknown) => {
    if (!isRecord(server) || !isNodeId(server['id']) || !isText(server['name'])) {
      throw new ConfigurationFormatError('A removed server in the configuration has no node id and name.');
    }
    return { id: server['id'], name: server['name'] };
  });
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value.length <= MAX_TEXT_LENGTH;
}
