import { crc32 } from 'node:zlib';
import { z } from 'zod';
import { canonicalConfiguration, configurationProblem, isNodeId } from '../core/membership/configuration';

/**
 * Version of the record format. A record in the database is a CRC-32 over key and value, followed by JSON. Because the
 * CRC covers the key, a record stored under the wrong key counts as damaged.
 */
export const STABLE_FORMAT_VERSION = 1;

const CRC_BYTES = 4;

const countSchema = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);
const nodeIdSchema = z.string().refine(isNodeId);

const configurationSchema = z
  .object({
    voters: z.array(nodeIdSchema),
    votersOutgoing: z.array(nodeIdSchema),
    learners: z.array(nodeIdSchema),
    servers: z.array(z.object({ id: nodeIdSchema, name: z.string(), rpcAddr: z.string() })),
    removed: z.array(z.object({ id: nodeIdSchema, name: z.string() })).default([]),
  })
  .transform(canonicalConfiguration)
  .refine((value) => configurationProblem(value) === undefined);

export const identitySchema = z.object({
  formatVersion: countSchema,
  clusterId: z.string().regex(/^([0-9a-f]{32})?$/),
  nodeName: z.string().min(1),
  nodeId: nodeIdSchema,
  createdAt: countSchema,
  partitions: countSchema,
  /** Counts the node identities that have used this directory, starting at 1. */
  incarnation: countSchema.min(1),
  /** Always written as true. Otherwise a node of 0.8.0 takes the directory for one of 0.7.0, and may refuse to serve. */
  isAccessChecked: z.boolean().optional(),
});
export type IdentityRecord = z.infer<typeof identitySchema>;

export const voteSchema = z.object({
  sequence: countSchema.min(1),
  hardState: z.object({ term: countSchema, vote: z.union([nodeIdSchema, z.literal('')]) }),
});

export const snapshotSchema = z.object({
  index: countSchema,
  term: countSchema,
  file: z.string(),
  configuration: configurationSchema,
});

export const positionSchema = z.object({ index: countSchema, term: countSchema });

export const peersSchema = z.array(z.string());

export const IDENTITY_KEY = 'identity';
export const PEERS_KEY = 'peers';
type GroupRecordName = 'vote' | 'snapshot' | 'loss' | 'end' | 'deleted';

export function groupKey(group: number, name: GroupRecordName): string {
  return `group/${group}/${name}`;
}

/** The inverse of `groupKey`. */
export function parseGroupKey(key: string): { readonly group: number; readonly name: string } | undefined {
  const match = /^group\/(0|[1-9][0-9]{0,9})\/([a-z]+)$/.exec(key);
  return match ? { group: Number(match[1]), name: match[2] ?? '' } : undefined;
}

export function encodeRecord(key: string, value: unknown): Buffer {
  const json = Buffer.from(JSON.stringify(value));
  const record = Buffer.allocUnsafe(CRC_BYTES + json.length);
  record.writeUInt32LE(checksum(key, json), 0);
  json.copy(record, CRC_BYTES);
  return record;
}

/** Decodes a record. Returns undefined if the record is damaged, belongs to another key or does not match `schema`. */
export function decodeRecord<T>(key: string, record: Buffer, schema: z.ZodType<T>): T | undefined {
  const json = record.subarray(CRC_BYTES);
  if (record.length < CRC_BYTES || record.readUInt32LE(0) !== checksum(key, json)) return undefined;
  const parsed = schema.safeParse(JSON.parse(json.toString('utf8')));
  return parsed.success ? parsed.data : undefined;
}

function checksum(key: string, json: Buffer): number {
  return crc32(json, crc32(Buffer.from(key)));
}
