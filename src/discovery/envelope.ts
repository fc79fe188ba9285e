import { randomBytes } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { isClusterName } from '../platform/cluster-identity';
import { isReachable } from './address';
import { wallMs, type Clock } from '../platform/environment';
import { AUTH_TAG_BYTES, NONCE_BYTES, type Keyring } from './keyring';
import { type Session } from './replay-window';

/**
 * Layout of a datagram:
 *
 *   0 u8 format   1 u8 encryption: 0 none, 1 AES-256-GCM   2 the sender's session, 8 random bytes   10 u32 counter
 *  14 the body. Encrypted: the ciphertext and a 16-byte tag, which also authenticates bytes 0 to 13. Unencrypted: the
 *     body and a CRC-32 of everything before it, because UDP's 16-bit checksum misses some corruption.
 *
 * Layout of the body:
 *
 *   0 u48 sender's wall clock in ms at the start of its session   6 cluster id, 16 bytes, zero while joining
 *  22 u8 length of the sender's gossip address   23 the address in ASCII
 *     format 2 only: u8 length of the cluster name, the name in ASCII
 *     then the message
 *
 * Nodes without a cluster name use format 1, the only format that version 0.1.0 understands.
 *
 * The session and the counter form the GCM nonce, which must never repeat: a session is 64 random bits, its counter
 * only increases, and a new session begins before the counter overflows. The session and the counter are also used to
 * detect replayed datagrams.
 */

const FORMAT_WITHOUT_NAME = 1;
const FORMAT_WITH_NAME = 2;
const NO_ENCRYPTION = 0;
const AES_256_GCM = 1;
const SESSION_BYTES = 8;
const HEADER_BYTES = 2 + NONCE_BYTES;
const CHECKSUM_BYTES = 4;
const CLUSTER_ID_BYTES = 16;
const CLUSTER_ID_AT = 6;
const SENDER_LENGTH_AT = CLUSTER_ID_AT + CLUSTER_ID_BYTES;
const SENDER_AT = SENDER_LENGTH_AT + 1;
const MAX_COUNTER = 0xffff_ffff;
const JOINING_CLUSTER_ID = '0'.repeat(CLUSTER_ID_BYTES * 2);

/**
 * Maximum size of a datagram. A datagram of this size fits into an Ethernet frame without fragmentation, even with IPv6
 * and a tunnel.
 */
export const MAX_DATAGRAM_BYTES = 1_372;

export interface OpenedEnvelope {
  /** The gossip address that the sender claims to have. */
  readonly sender: string;
  /** The sender's cluster id. Empty while the sender is joining. */
  readonly clusterId: string;
  /** The sender's cluster name. Empty if it has none. */
  readonly clusterName: string;
  readonly session: Session;
  readonly counter: number;
  /** Whether the datagram was authenticated. False for plaintext, which anyone can forge. */
  readonly authentic: boolean;
  readonly message: Buffer;
}

/**
 * Wraps outgoing messages in envelopes. Each node must use exactly one instance, which holds the session and its
 * counter.
 */
export class EnvelopeSealer {
  private currentSession: Session;
  private sessionBytes: Buffer;
  private counter = 0;

  /**
   * Starts a new session.
   * @param clusterName empty if the cluster has no name
   */
  constructor(
    private readonly sender: string,
    private readonly keyring: Keyring | undefined,
    private readonly clock: Clock,
    private readonly clusterName = '',
  ) {
    this.sessionBytes = randomBytes(SESSION_BYTES);
    this.currentSession = { id: this.sessionBytes.toString('hex'), startedAt: wallMs(clock) };
  }

  get session(): Session {
    return this.currentSession;
  }

  /** Maximum length of a message in bytes, so that its datagram has at most `MAX_DATAGRAM_BYTES`. */
  get maxMessageBytes(): number {
    const nameBytes = this.clusterName === '' ? 0 : 1 + this.clusterName.length;
    return MAX_DATAGRAM_BYTES - HEADER_BYTES - SENDER_AT - Buffer.byteLength(this.sender) - nameBytes - AUTH_TAG_BYTES;
  }

  /**
   * Wraps a message in an envelope, and returns the datagram.
   * @param format `nameless` for receivers whose version may not support cluster names
   */
  seal(clusterId: string, message: Buffer, format: 'current' | 'nameless' = 'current'): Buffer {
    if (this.counter > MAX_COUNTER) this.beginSession();
    const header = Buffer.alloc(HEADER_BYTES);
    const name = format === 'nameless' ? '' : this.clusterName;
    header.writeUInt8(name === '' ? FORMAT_WITHOUT_NAME : FORMAT_WITH_NAME, 0);
    header.writeUInt8(this.keyring ? AES_256_GCM : NO_ENCRYPTION, 1);
    this.sessionBytes.copy(header, 2);
    header.writeUInt32LE(this.counter, 2 + SESSION_BYTES);
    this.counter += 1;
    const sender = Buffer.from(this.sender, 'ascii');
    const fixedPart = Buffer.alloc(SENDER_AT);
    fixedPart.writeUIntLE(this.currentSession.startedAt, 0, CLUSTER_ID_AT);
    fixedPart.write(clusterId === '' ? JOINING_CLUSTER_ID : clusterId, CLUSTER_ID_AT, 'hex');
    fixedPart.writeUInt8(sender.length, SENDER_LENGTH_AT);
    const nameParts = name === '' ? [] : [Buffer.of(name.length), Buffer.from(name, 'ascii')];
    const body = Buffer.concat([fixedPart, sender, ...nameParts, message]);
    if (this.keyring) return Buffer.concat([header, this.keyring.encrypt(header.subarray(2), header, body)]);
    const checksum = Buffer.alloc(CHECKSUM_BYTES);
    checksum.writeUInt32LE(crc32(body, crc32(header)));
    return Buffer.concat([header, body, checksum]);
  }

  private beginSession(): void {
    const previousSession = this.currentSession;
    this.sessionBytes = randomBytes(SESSION_BYTES);
    const startedAt = Math.max(wallMs(this.clock), previousSession.startedAt + 1);
    this.currentSession = { id: this.sessionBytes.toString('hex'), startedAt };
    this.counter = 0;
  }
}

type EnvelopeRejection = 'malformed' | 'plaintext_refused' | 'encrypted_refused' | 'undecryptable';

/** Unwraps a datagram, or returns the reason why it is invalid. Never throws, whatever the input. */
export function openEnvelope(datagram: Buffer, keyring: Keyring | undefined): OpenedEnvelope | EnvelopeRejection {
  if (datagram.length < HEADER_BYTES || datagram.length > MAX_DATAGRAM_BYTES) return 'malformed';
  const format = datagram.readUInt8(0);
  if (format !== FORMAT_WITHOUT_NAME && format !== FORMAT_WITH_NAME) return 'malformed';
  const encryption = datagram.readUInt8(1);
  if (encryption !== NO_ENCRYPTION && encryption !== AES_256_GCM) return 'malformed';
  if (encryption === NO_ENCRYPTION && keyring) return 'plaintext_refused';
  const header = datagram.subarray(0, HEADER_BYTES);
  let body: Buffer | undefined = datagram.subarray(HEADER_BYTES);
  if (encryption === AES_256_GCM) {
    if (!keyring) return 'encrypted_refused';
    body = keyring.decrypt(header.subarray(2), header, body);
    if (!body) return 'undecryptable';
  } else {
    body = withoutChecksum(datagram);
    if (!body) return 'malformed';
  }
  return readBody(header, body, encryption === AES_256_GCM) ?? 'malformed';
}

/** Returns the body of an unencrypted datagram, or undefined if its checksum does not match. */
function withoutChecksum(datagram: Buffer): Buffer | undefined {
  const end = datagram.length - CHECKSUM_BYTES;
  if (end < HEADER_BYTES || datagram.readUInt32LE(end) !== crc32(datagram.subarray(0, end))) return undefined;
  return datagram.subarray(HEADER_BYTES, end);
}

function readBody(header: Buffer, body: Buffer, authentic: boolean): OpenedEnvelope | undefined {
  if (body.length < SENDER_AT) return undefined;
  const senderEnd = SENDER_AT + body.readUInt8(SENDER_LENGTH_AT);
  if (body.length < senderEnd) return undefined;
  const sender = body.toString('latin1', SENDER_AT, senderEnd);
  if (!isReachable(sender)) return undefined;
  const name =
    header.readUInt8(0) === FORMAT_WITH_NAME ? readName(body, senderEnd) : { clusterName: '', end: senderEnd };
  if (!name) return undefined;
  const clusterId = body.toString('hex', CLUSTER_ID_AT, SENDER_LENGTH_AT);
  return {
    sender,
    clusterId: clusterId === JOINING_CLUSTER_ID ? '' : clusterId,
    clusterName: name.clusterName,
    session: { id: header.toString('hex', 2, 2 + SESSION_BYTES), startedAt: body.readUIntLE(0, CLUSTER_ID_AT) },
    counter: header.readUInt32LE(2 + SESSION_BYTES),
    authentic,
    message: body.subarray(name.end),
  };
}

function readName(body: Buffer, at: number): { readonly clusterName: string; readonly end: number } | undefined {
  if (body.length <= at) return undefined;
  const end = at + 1 + body.readUInt8(at);
  if (body.length < end) return undefined;
  const clusterName = body.toString('latin1', at + 1, end);
  return isClusterName(clusterName) ? { clusterName, end } : undefined;
}
