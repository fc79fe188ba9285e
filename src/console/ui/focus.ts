/** Keeps the keyboard focus in a sensible place when the page changes. */

/**
 * Moves the focus to the dialog's title or to the page when the focused control is removed. For example, the Void
 * button is removed after a hold is voided.
 */
export function keepFocusInside(main: HTMLElement): void {
  let lastFocusedElement: Element | undefined;
  main.addEventListener('focusin', ({ target }) => (lastFocusedElement = target as Element));
  const observer = new MutationObserver(() => {
    if (lastFocusedElement?.isConnected !== false || document.activeElement !== document.body) return;
    (main.querySelector<HTMLElement>('dialog[open] h2') ?? main).focus({ preventScroll: true });
  });
  observer.observe(main, { childList: true, subtree: true });
}

/** Focuses an element that the next render adds or shows. */
export function focusAfterRender(find: () => Element | null | undefined): void {
  requestAnimationFrame(() => {
    const element = find();
    if (!(element instanceof HTMLElement)) return;
    const control = element.querySelector<HTMLElement>('a, button, input, select');
    if (!control && element.tabIndex < 0) element.tabIndex = -1;
    (control ?? element).focus();
  });
}
