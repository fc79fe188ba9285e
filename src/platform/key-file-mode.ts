import { statSync } from 'node:fs';

/**
 * Checks the mode of a private key file. Returns the mode, such as `0644`, if other users can access the file, and
 * undefined if the file is safe. As in ssh, only files that the current user owns are checked, because keys that the
 * system provides have their own permissions. Throws if the file does not exist.
 */
export function insecureKeyMode(file: string): string | undefined {
  const { mode, uid } = statSync(file);
  if (process.getuid?.() !== uid || (mode & 0o077) === 0) return undefined;
  return (mode & 0o777).toString(8).padStart(4, '0');
}
