import { spawnSync } from 'node:child_process';
import { type Browser, chromium } from 'playwright-core';

/** Without the last four flags, Chromium contacts its vendor's servers at every start. */
const FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-extensions',
];

const START_MS = 120_000;

export const CHROMIUM = ['chromium', 'google-chrome', 'chromium-browser'].find(
  (name) => spawnSync(name, ['--version'], { stdio: 'ignore' }).error === undefined,
);

/** Launches the locally installed Chromium. */
export function openBrowser(): Promise<Browser> {
  const found = spawnSync('which', [CHROMIUM ?? 'chromium'], { encoding: 'utf8' }).stdout.trim();
  return chromium.launch({ executablePath: found, args: FLAGS, timeout: START_MS });
}
