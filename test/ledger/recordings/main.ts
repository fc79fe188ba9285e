import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { RULES_VERSIONS } from '../../../src/ledger/rules-versions';
import { extractRelease } from '../../support/released-build';
import { historiesOf } from './histories';
import { codesOf, missingResults } from './missing-results';
import {
  EVENTS_VERSION,
  type RecordedHistory,
  recordingPath,
  RELEASES,
  writeRecording,
  writeShortLogs,
} from './recording';
import { applyEntry, type Build, CURRENT_BUILD, eventsOf } from './replay';
import { logsOf, SHORT_HISTORIES } from './short-histories';

const USAGE = `Usage: ./scripts/record-rules VERSION... | --short

Writes test/ledger/recordings/rules-VERSION.json.br. A released version is recorded once, by its release from the git
history. An unreleased version is recorded by the current sources, and again whenever its rules change.

--short records the histories of short-histories.ts under each version, also by its release if it has one.
`;

/** The files are found by name, because they have moved between releases. */
const LEDGER_FILES = ['state.ts', 'record-value.ts', 'result-codes.ts', 'leg-records.ts'];

function buildOf(version: number, scratch: string): Build {
  const commit = RELEASES[version];
  if (commit === undefined) return CURRENT_BUILD;
  const folder = join(scratch, commit);
  if (!existsSync(folder)) extractRelease(commit, folder, ['test']);
  const paths = readdirSync(join(folder, 'src/ledger'), { recursive: true, encoding: 'utf8' })
    .filter((path) => LEDGER_FILES.includes(basename(path)))
    .map((path) => join(folder, 'src/ledger', path));
  if (version >= EVENTS_VERSION) paths.push(join(folder, 'test/events/event-ledger.ts'));
  const withoutSplits: Partial<Build> = { decidedRecord: (chunk, ordinal) => chunk.record(ordinal) };
  return Object.assign(withoutSplits, ...paths.map((path) => createRequire(__filename)(path)));
}

/** Returns what the recording lacks. */
async function record(version: number, scratch: string): Promise<string[]> {
  const [build, eventsBuild] = [buildOf(version, scratch), buildOf(Math.max(version, EVENTS_VERSION), scratch)];
  const histories: RecordedHistory[] = [];
  for (const history of await historiesOf(version)) {
    const results = history.logs.map((log) => {
      const state = new build.LedgerState();
      return log.map((entry) => applyEntry(build, state, entry));
    });
    histories.push({ ...history, results, events: history.hasEvents ? await eventsOf(eventsBuild, history) : {} });
  }
  const recording = { resultCodes: codesOf(build.ResultCode), histories };
  writeRecording(version, recording);
  return missingResults(version, recording);
}

function recordShortHistories(scratch: string): void {
  const builds = RULES_VERSIONS.map(({ version }) => buildOf(version, scratch));
  const logs = SHORT_HISTORIES.flatMap(logsOf).map(({ title, entries }) => {
    const build = builds[entries.at(-1)!.rules - 1]!;
    const state = new build.LedgerState();
    return { title, entries, results: entries.map((entry) => applyEntry(build, state, entry)) };
  });
  writeShortLogs(logs);
}

export async function main(argv: readonly string[], print: (text: string) => void): Promise<number> {
  const versions = argv.filter((word) => word !== '--short').map(Number);
  const mayRecord = (version: number): boolean =>
    RULES_VERSIONS[version - 1] !== undefined && !(version in RELEASES && existsSync(recordingPath(version)));
  if (argv.length === 0 || !versions.every(mayRecord)) {
    print(USAGE);
    return argv.includes('--help') ? 0 : 2;
  }
  const scratch = mkdtempSync(join(tmpdir(), 'ledger-releases-'));
  let status = 0;
  try {
    if (argv.includes('--short')) {
      recordShortHistories(scratch);
      print('Recorded the short histories.\n');
    }
    for (const version of versions) {
      const missing = await record(version, scratch);
      print(`Recorded rules version ${version}.\n`);
      if (missing.length === 0) continue;
      print(`No history has ${missing.join(', ')}. Add such requests in test/ledger/recordings/histories.ts.\n`);
      status = 1;
    }
  } finally {
    rmSync(scratch, { recursive: true });
  }
  return status;
}
