/**
 * The floor for a replicated write in Node.js. A leader parses JSON from HTTP, and answers once it and one of two
 * followers have synced the bytes. There are no rules, checksums or elections.
 *
 * Arguments: a folder and, for a follower, the leader's replication port.
 */
import { fork } from 'node:child_process';
import { fdatasyncSync, fsyncSync, openSync, writeSync } from 'node:fs';
import * as http from 'node:http';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';

const FILE_BYTES = 64 << 20;
const FOLLOWERS = 2;
const HOST = '127.0.0.1';

interface Write {
  readonly order: object;
  readonly response: http.ServerResponse;
}

/** Returns a function that appends durably, and returns the number of bytes so far. */
function openLog(folder: string): (bytes: Buffer) => number {
  const file = openSync(join(folder, `${process.pid}.log`), 'w');
  // A sync is cheaper if it does not have to change the file's size.
  writeSync(file, Buffer.alloc(FILE_BYTES));
  fsyncSync(file);
  let length = 0;
  return (bytes) => {
    length += writeSync(file, bytes, 0, bytes.length, length % FILE_BYTES);
    fdatasyncSync(file);
    return length;
  };
}

function follow(folder: string, port: number): void {
  const append = openLog(folder);
  const leader = connect({ port, host: HOST, noDelay: true });
  leader.on('data', (bytes: Buffer) => leader.write(` ${append(bytes)}`));
}

function lead(folder: string): void {
  const append = openLog(folder);
  const followers: Socket[] = [];
  const unsent: Write[] = [];
  const unconfirmed: { readonly length: number; readonly writes: Write[] }[] = [];
  const replicate = (): void => {
    const bytes = Buffer.from(JSON.stringify(unsent.map(({ order }) => order)));
    for (const follower of followers) follower.write(bytes);
    unconfirmed.push({ length: append(bytes), writes: unsent.splice(0) });
  };
  const confirm = (lengths: string): void => {
    const length = Number(lengths.slice(lengths.lastIndexOf(' ')));
    while (unconfirmed[0] && unconfirmed[0].length <= length)
      for (const { order, response } of unconfirmed.shift()!.writes) response.end(JSON.stringify(order));
  };
  const api = http.createServer((request, response) => {
    let text = '';
    request.setEncoding('utf8').on('data', (part: string) => (text += part));
    request.on('end', () => {
      if (unsent.push({ order: JSON.parse(text) as object, response }) === 1) setImmediate(replicate);
    });
  });
  const replication = createServer({ noDelay: true }, (follower) => {
    followers.push(follower.setEncoding('latin1').on('data', confirm));
    if (followers.length === FOLLOWERS) api.listen(0, HOST, () => process.send?.((api.address() as AddressInfo).port));
  });
  replication.listen(0, HOST, () => {
    for (let i = 0; i < FOLLOWERS; i++) fork(__filename, [folder, String((replication.address() as AddressInfo).port)]);
  });
}

const [logFolder = '', leaderPort] = process.argv.slice(2);
if (leaderPort === undefined) lead(logFolder);
else follow(logFolder, Number(leaderPort));
process.on('disconnect', () => process.exit(0));
