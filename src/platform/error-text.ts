/** Turns errors into plain messages for users, without stack traces or paths of this program's source files. */

/** Descriptions of error codes from the operating system, DNS resolution and Node.js. */
const TEXT_BY_SYSTEM_CODE: Readonly<Record<string, string>> = {
  EACCES: 'permission denied',
  EADDRINUSE: 'another process already listens there; stop it or choose another port',
  EADDRNOTAVAIL: 'this machine does not have that address',
  EAI_AGAIN: 'the name could not be looked up; is there a network?',
  EBUSY: 'it is in use',
  ECONNREFUSED: 'nothing listens there; is the node running?',
  ECONNRESET: 'the other side closed the connection',
  EDQUOT: 'the disk quota is used up',
  EEXIST: 'it already exists',
  EFBIG: 'the file would be too large for this file system',
  EHOSTUNREACH: 'the machine cannot be reached',
  EIO: 'the disk reported an error',
  EISDIR: 'it is a folder, not a file',
  ELOOP: 'its symbolic links form a loop',
  EMFILE: 'too many files are open; raise the limit with ulimit -n',
  ENAMETOOLONG: 'the name is too long',
  ENETUNREACH: 'the network cannot be reached',
  ENFILE: 'too many files are open on this machine',
  ENOENT: 'there is no such file or folder',
  ENOSPC: 'the disk is full',
  ENOTDIR: 'part of the path is a file, not a folder',
  ENOTEMPTY: 'the folder is not empty',
  ENOTFOUND: 'no machine has that name',
  EPERM: 'the operation is not permitted',
  EROFS: 'the file system is read-only',
  ERR_FS_FILE_TOO_LARGE: 'the file is larger than 2 GiB',
  ETIMEDOUT: 'no answer in time',
};

/** Returns only the reason, such as `permission denied`, for messages that already name the file. */
export function reasonOf(error: unknown): string {
  return codeText(error) ?? oneLine(error);
}

/** Returns a one-line message that includes the file or address of a system error: `backups/x: permission denied`. */
export function errorText(error: unknown): string {
  const reason = codeText(error);
  if (reason === undefined) return oneLine(error);
  const { path, address, port } = error as { path?: unknown; address?: unknown; port?: unknown };
  const location = typeof path === 'string' ? path : typeof address === 'string' ? `${address}:${String(port)}` : '';
  return location === '' ? reason : `${location}: ${reason}`;
}

/** Returns the description of the error's code, or undefined if the code is missing or unknown. */
export function codeText(error: unknown): string | undefined {
  const code = errorCode(error);
  return code !== undefined && Object.hasOwn(TEXT_BY_SYSTEM_CODE, code) ? TEXT_BY_SYSTEM_CODE[code] : undefined;
}

/** Returns the code of a system error, such as `ENOENT`. */
export function errorCode(error: unknown): string | undefined {
  return typeof error === 'object' && error !== null && 'code' in error ? String(error.code) : undefined;
}

/** Returns a thrown value as an Error. */
export function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}

/**
 * Returns the message of any thrown value. Checks for a `message` property instead of using `instanceof Error`, because
 * a system error may come from a different JavaScript realm.
 */
export function messageOf(error: unknown): string {
  return typeof error === 'object' && error !== null && 'message' in error ? String(error.message) : String(error);
}

function oneLine(error: unknown): string {
  const text = Error.isError(error) ? error.message || error.name : String(error);
  return text.trim().replace(/\s*\n\s*/g, ' ');
}

/** Maximum length of an extracted message, since a process may have printed any amount of text. */
const MAX_CHARACTERS = 500;

/**
 * Extracts the error message from the stderr of a crashed Node.js process, without source code, stack traces or memory
 * statistics.
 */
export function extractCrashMessage(stderr: string): string {
  const fatalErrorText = /^FATAL ERROR: (.+)$/m.exec(stderr)?.[1];
  if (fatalErrorText !== undefined) return fatalErrorText.slice(0, MAX_CHARACTERS);
  const [beforeTrace = ''] = stderr.split(/\n\s+at /, 1);
  const lines = beforeTrace.trimEnd().split('\n');
  const start = lines.findLastIndex((line) => line.trim() === '') + 1;
  const message = lines.slice(start).join(' ').trim();
  return message.replace(/^(Uncaught )?\w*Error: /, '').slice(0, MAX_CHARACTERS);
}
