import { decodeCommand } from '../../../src/ledger/codecs/command-codec';
import { COMMAND_KINDS, definitionOf, isSystemCommand } from '../../../src/ledger/commands/definitions';
import { ResultCode, resultName } from '../../../src/ledger/commands/result-codes';
import { iterateChunks } from '../../../src/log/chunk';
import { decodeRows } from '../ledger-under-test';
import { type Recording, RELEASES } from './recording';

export function codesOf(results: typeof ResultCode): number[] {
  return Object.values(results).filter((code) => typeof code === 'number');
}

/** Returns the results of a rules version, and its new kinds of records, that its recording lacks. */
export function missingResults(version: number, { resultCodes, histories }: Recording): string[] {
  const kinds = COMMAND_KINDS.filter((kind) => definitionOf(kind).since === version && !isSystemCommand(kind));
  const missing = new Set([...(version in RELEASES ? resultCodes : codesOf(ResultCode)).map(resultName), ...kinds]);
  for (const { logs, results } of histories) {
    const outcomes = results.flat();
    for (const [i, { rules, kind, payload }] of logs.flat().entries()) {
      if (rules !== version || kind !== 'records') continue;
      for (const { result } of decodeRows(Buffer.from(outcomes[i]!.outcomes, 'hex')))
        missing.delete(resultName(result));
      for (const chunk of iterateChunks(Buffer.from(payload, 'hex')))
        if (chunk.width === 0 && chunk.count > 0) missing.delete(decodeCommand(chunk.record(0))?.kind ?? '');
    }
  }
  return [...missing];
}
