import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { type Browser, chromium, type Page } from 'playwright-core';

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
const LOAD_MS = 300_000;

const isInstalled = (name: string): boolean => spawnSync('which', [name], { stdio: 'ignore' }).status === 0;

export const CHROMIUM = ['chromium', 'google-chrome', 'chromium-browser'].find(isInstalled);
/** The same engine without the browser's own windows, which the full Chromium keeps up to date even when headless. */
export const HEADLESS_SHELL = ['chromium-headless-shell', 'chrome-headless-shell'].find(isInstalled);

/** Launches the locally installed Chromium. */
export function openBrowser(flags: readonly string[] = [], program = CHROMIUM ?? 'chromium'): Promise<Browser> {
  const found = spawnSync('which', [program], { encoding: 'utf8' }).stdout.trim();
  return chromium.launch({ executablePath: found, args: [...FLAGS, ...flags], timeout: START_MS });
}

/** Waits until the page has replaced its placeholders, and no longer waits for a node that is catching up. */
export async function untilLoaded(page: Page): Promise<void> {
  // A page can request more once its first data has been drawn, so the condition has to hold in several frames.
  // Until it holds, a timer is used, because each requested frame costs work in three processes.
  const isLoaded = `new Promise((resolve, reject) => {
    const deadline = performance.now() + ${LOAD_MS};
    let frames = 0;
    const check = () => {
      const isWaiting = !document.querySelector('h1') || document.querySelector('.skeleton') ||
        [...document.querySelectorAll('.failure')].some((one) => one.textContent.includes('Try again'));
      frames = isWaiting ? 0 : frames + 1;
      if (frames === 4) resolve();
      else if (performance.now() > deadline) reject(new Error('The page did not load: ' + document.body.innerText));
      else if (isWaiting) setTimeout(check, 25);
      else requestAnimationFrame(check);
    };
    check();
  })`;
  await page.evaluate(isLoaded);
}

/** Runs axe-core. It is evaluated, because the page's Content Security Policy forbids adding a script. */
export async function accessibilityViolations(page: Page, within = 'html'): Promise<string[]> {
  if (await page.evaluate('!window.axe'))
    await page.evaluate(readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8'));
  return page.evaluate(`axe.run('${within}', { iframes: false, resultTypes: ['violations'] }).then(({ violations }) =>
    violations.map(({ id, nodes }) => id + ': ' + nodes[0].html + ' ' + nodes[0].failureSummary))`);
}

/** Returns how far to the right the page, or one of its amounts or badges, extends. */
export async function rightEdge(page: Page): Promise<number> {
  const edges = await page
    .locator('.amount:visible, .badge:visible')
    .evaluateAll((all) => all.map((one) => one.getBoundingClientRect().right));
  return Math.max(await page.evaluate<number>('document.documentElement.scrollWidth'), ...edges);
}
