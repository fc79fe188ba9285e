import { statSync } from 'node:fs';

/**
 * Returns the mode of a private key file that other users can access, such as `0644`, or undefined if the file is safe.
 * As in ssh, the rule applies only to files that the current user owns, since keys that a system provides have their
 * own permissions. Throws if the file does not exist.
 */
export function insecureKeyMode(file: string): string | undefined {
  const { mode, uid } = statSync(file);
  if (process.getuid?.() !== uid || (mode & 0o077) === 0) return undefined;
  return (mode & 0o777).toString(8).padStart(4, '0');
}
