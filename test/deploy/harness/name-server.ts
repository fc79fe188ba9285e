/** The DNS of a private network, with a separate cache for each machine, as NodeLocal DNSCache or systemd-resolved has. */
import type { Socket } from 'node:dgram';
import { isIPv4 } from 'node:net';
import type { SeededRandom } from '../../support/seeded-random';

/** NodeLocal DNSCache remembers an unknown name for this long. */
const UNKNOWN_NAME_MS = 5_000;
const HEADER_BYTES = 12;
const TYPE_A = 1;
const TYPE_AAAA = 28;
/** A response from an authority that offers recursion. */
const RESPONSE_FLAGS = 0x8580;
const NO_SUCH_NAME = 3;
/** A compressed name that points to the name in the question. */
const QUESTION_NAME = 0xc000 | HEADER_BYTES;
const CLASS_INTERNET = 1;

interface Entry {
  /** Empty for an unknown name. */
  readonly addresses: readonly string[];
  readonly expiresAt: number;
}

export class NameServer {
  private readonly records = new Map<string, readonly string[]>();
  private readonly cachesByMachine = new Map<string, Map<string, Entry>>();
  private readonly cachesByAddress = new Map<string, Map<string, Entry>>();

  constructor(
    socket: Socket,
    private readonly cacheMs: number,
    private readonly random: SeededRandom,
  ) {
    socket.on('message', (query, from) => {
      const { name, type, end } = questionOf(query);
      const response = responseTo(query.subarray(0, end), type, this.lookUp(name, from.address));
      // The host may be gone by now, and a lost datagram is ordinary.
      socket.send(response, from.port, from.address, () => undefined);
    });
  }

  /** Makes the host at this address use the cache of a machine, which outlasts the host. */
  attach(address: string, machine: string): void {
    const cache = this.cachesByMachine.get(machine) ?? new Map<string, Entry>();
    this.cachesByMachine.set(machine, cache);
    this.cachesByAddress.set(address, cache);
  }

  /**
   * Sets the addresses of a name, or deletes the name if there are none. Every machine keeps the former addresses for a
   * random part of the cache time, unless it has an entry already. So a fault shows even if the nodes rarely ask.
   */
  set(name: string, addresses: readonly string[]): void {
    const former = this.records.get(name) ?? [];
    this.records.set(name, addresses);
    if (former.length === 0) return;
    const now = performance.now();
    for (const cache of this.cachesByMachine.values()) {
      const expiresAt = now + this.random.next() * this.cacheMs;
      if ((cache.get(name)?.expiresAt ?? 0) <= now) cache.set(name, { addresses: former, expiresAt });
    }
  }

  private lookUp(name: string, asker: string): Entry {
    const now = performance.now();
    const cache = this.cachesByAddress.get(asker);
    const cached = cache?.get(name);
    if (cached && cached.expiresAt > now) return cached;
    const addresses = this.records.get(name) ?? [];
    const lifetime = addresses.length > 0 ? this.cacheMs : Math.min(this.cacheMs, UNKNOWN_NAME_MS);
    const entry = { addresses, expiresAt: now + lifetime };
    cache?.set(name, entry);
    return entry;
  }
}

function questionOf(query: Buffer): { name: string; type: number; end: number } {
  const labels: string[] = [];
  let offset = HEADER_BYTES;
  for (let length = query.readUInt8(offset++); length > 0; length = query.readUInt8(offset++)) {
    labels.push(query.toString('ascii', offset, (offset += length)));
  }
  return { name: labels.join('.').toLowerCase(), type: query.readUInt16BE(offset), end: offset + 4 };
}

/** @param query the header and the question */
function responseTo(query: Buffer, type: number, { addresses, expiresAt }: Entry): Buffer {
  const seconds = Math.max(0, Math.floor((expiresAt - performance.now()) / 1_000));
  const answers = addresses
    .filter((address) => type === (isIPv4(address) ? TYPE_A : TYPE_AAAA))
    .map(addressBytes)
    .map((data) => Buffer.concat([words(QUESTION_NAME, type, CLASS_INTERNET, 0, seconds, data.length), data]));
  const flags = RESPONSE_FLAGS | (addresses.length === 0 ? NO_SUCH_NAME : 0);
  const header = words(query.readUInt16BE(0), flags, 1, answers.length, 0, 0);
  return Buffer.concat([header, query.subarray(HEADER_BYTES), ...answers]);
}

function addressBytes(address: string): Buffer {
  if (isIPv4(address)) return Buffer.from(address.split('.').map(Number));
  const [head = [], tail = []] = address.split('::').map((part) => part.split(':').map((word) => parseInt(word, 16)));
  return words(...head, ...new Array<number>(8 - head.length - tail.length).fill(0), ...tail);
}

function words(...values: readonly number[]): Buffer {
  return Buffer.from(values.flatMap((value) => [value >> 8, value & 255]));
}
