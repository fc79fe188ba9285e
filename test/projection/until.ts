/** Far longer than anything here takes, even on a busy machine. */
const TIMEOUT_MS = 150_000;
const POLL_MS = 5;

/** Resolves when `condition` is true. Rejects with `what` and `describe()` if the timeout expires first. */
export async function until(
  what: string,
  condition: () => boolean | Promise<boolean>,
  describe: () => string = () => '',
): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS;
  while (!(await condition())) {
    if (performance.now() > deadline) throw new Error(`Timed out waiting until ${what}. ${describe()}`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}
