import { LedgerClient, LedgerError } from '../../src/client';
import { type NotDoneWrites } from '../support/not-done-writes';

const WRITES = [
  'transfer',
  'transfers',
  'hold',
  'post',
  'void',
  'adjust',
  'reverse',
  'batch',
  'transaction',
  'send',
  'postTransaction',
  'voidTransaction',
  'reverseTransaction',
] as const;

/** Lists the ids in the arguments of a write, which may be invalid, or in its outcome. */
function idsIn(value: any): string[] {
  if (Array.isArray(value)) return value.flatMap(idsIn);
  return [...(typeof value?.id === 'string' ? [value.id] : []), ...(value?.transfers ? idsIn(value.transfers) : [])];
}

/** Makes the client report its payments, and the errors that say that one was not done. */
export function watchWrites(client: LedgerClient<'return'>, writes: NotDoneWrites): LedgerClient<'return'> {
  for (const name of WRITES) {
    client[name] = (...args: unknown[]): Promise<any> => {
      const denials = new Map([...new Set(idsIn(args))].map((id) => [id, writes.begin([id])]));
      const noteEnding = (ending: unknown): void => {
        if (!(ending instanceof LedgerError)) return void writes.begin(idsIn(ending));
        if (ending.outcomes) return ending.outcomes.forEach(noteEnding);
        // The client may have generated these ids.
        for (const id of new Set([ending.id ?? [], ending.ids ?? []].flat())) {
          const deny = denials.get(id) ?? writes.begin([id]);
          denials.delete(id);
          if (!ending.outcomeUnknown) deny(ending.reason);
        }
      };
      const outcome: Promise<unknown> = Reflect.apply(LedgerClient.prototype[name], client, args);
      outcome.then(noteEnding, noteEnding);
      return outcome;
    };
  }
  return client;
}
