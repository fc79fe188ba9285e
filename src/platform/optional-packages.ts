/** Checks for the `optionalDependencies` of package.json, which an installation may lack. */
import { errorCode } from './error-text';
import { StartupError } from './startup-error';

/** Returns a message that names the packages which a feature lacks, or undefined if all of them are installed. */
export function describeMissingPackages(feature: string, packages: readonly string[]): string | undefined {
  const missing = packages.filter((name) => !isInstalled(name));
  if (missing.length === 0) return undefined;
  return (
    `${feature} needs optional packages that are not installed: ${missing.join(', ')}. Install ledger-node again ` +
    'with --include=optional, or install them beside it in the versions that its package.json lists'
  );
}

/** @throws StartupError if a package is missing */
export function assertPackagesInstalled(feature: string, packages: readonly string[]): void {
  const message = describeMissingPackages(feature, packages);
  if (message !== undefined) throw new StartupError(message, 1);
}

function isInstalled(name: string): boolean {
  try {
    require.resolve(name);
    return true;
  } catch (error) {
    if (errorCode(error) === 'MODULE_NOT_FOUND') return false;
    throw error;
  }
}
