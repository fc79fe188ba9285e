/**
 * Operates the page as a user without a mouse does. Unlike Playwright's `press` and `fill`, this never sets the focus.
 */
import { type Locator } from 'playwright-core';

const MAX_TABS = 200;

/** Returns the key that leads towards the element, or how the focus looks once the element has it. */
function nextStep(element): 'Tab' | 'Shift+Tab' | 'visible' | 'invisible' {
  const { activeElement, defaultView } = element.ownerDocument;
  if (activeElement !== element)
    return activeElement.compareDocumentPosition(element) & element.DOCUMENT_POSITION_FOLLOWING ? 'Tab' : 'Shift+Tab';
  const { outlineStyle, outlineWidth, opacity } = defaultView.getComputedStyle(element);
  return outlineStyle !== 'none' && outlineWidth !== '0px' && opacity !== '0' ? 'visible' : 'invisible';
}

/** Presses Tab or Shift-Tab until the target has the focus, and checks that it shows that. */
export async function tabTo(target: Locator): Promise<void> {
  await target.waitFor();
  const element = await target.elementHandle();
  let step = await element.evaluate(nextStep);
  for (let count = 0; count < MAX_TABS && step.endsWith('Tab'); count++) {
    await target.page().keyboard.press(step);
    step = await element.evaluate(nextStep);
  }
  expect([String(target), step]).toEqual([String(target), 'visible']);
}

export async function activate(target: Locator, key = 'Enter'): Promise<void> {
  await tabTo(target);
  await target.page().keyboard.press(key);
}

/** Replaces the text of a field, which is selected when the field gets the focus. */
export async function enter(target: Locator, text: string): Promise<void> {
  await tabTo(target);
  await target.page().keyboard.type(text);
}

export function untilFocused(target: Locator): Promise<void> {
  return target.and(target.page().locator(':focus')).waitFor();
}
