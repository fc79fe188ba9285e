/** Removes secrets from text that is printed or logged, because people paste such text into reports. */

/** The placeholder that replaces a secret in all output. */
export const REDACTED = '***';

/**
 * Matches the user name and password in a URL. The match extends to the last `@`, because passwords often contain an
 * unescaped `@`.
 */
const USER_INFO_PATTERN = /\b([a-z][a-z0-9+]{1,15}):\/\/(\S{1,2000})@/gi;
/** Placeholders that our own messages use in example URLs. They are not redacted. */
const EXAMPLE_USER_INFO_PATTERN = /^(user(:password)?|token)$/i;
const SECRET_ASSIGNMENT_PATTERN =
  /((?:password|passwd|pwd|secret|token|api[-_]?key|signature)=)(?:'[^']{0,2000}'|[^\s&"']+)/gi;
const ISSUED_SECRET_PATTERN = /\b(lnkey_|whsec_)[\w+/=-]{8,}/g;
const JWT_PATTERN = /(?<![\w-])eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*/g;
const PRIVATE_KEY_PATTERN = /(-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----)[^-]*/g;

/** Hides credentials in URLs, values such as `password=…`, access keys, webhook secrets, JWTs and private keys. */
export function redactSecrets(text: string): string {
  return text
    .replace(
      USER_INFO_PATTERN,
      (_, scheme: string, userInfo: string) => `${scheme}://${redactUserInfo(scheme, userInfo)}@`,
    )
    .replace(SECRET_ASSIGNMENT_PATTERN, `$1${REDACTED}`)
    .replace(ISSUED_SECRET_PATTERN, `$1${REDACTED}`)
    .replace(JWT_PATTERN, REDACTED)
    .replace(PRIVATE_KEY_PATTERN, `$1${REDACTED}`);
}

function redactUserInfo(scheme: string, userInfo: string): string {
  if (EXAMPLE_USER_INFO_PATTERN.test(userInfo)) return userInfo;
  // In a Postgres URL, the part before the colon is a user name and can be shown. Other systems also accept an access
  // token in place of the user name, so that part is hidden too.
  if (!/^postgres/i.test(scheme)) return REDACTED;
  const colon = userInfo.indexOf(':');
  return colon < 0 ? userInfo : `${userInfo.slice(0, colon)}:${REDACTED}`;
}

/** Applies {@link redactSecrets} to each string in a JSON text. The result is valid JSON. */
export function redactJson(json: string): string {
  if (redactSecrets(json) === json) return json;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"/g, (text) => JSON.stringify(redactSecrets(JSON.parse(text) as string)));
}

const MIN_PATH_TOKEN_CHARACTERS = 16;

/**
 * Hides the parts of an HTTP URL in which a webhook receiver may put its token: the user info, the query parameter
 * values, the fragment, and long path segments that are not plain lower-case words.
 */
export function redactUrl(text: string): string {
  if (!URL.canParse(text)) return REDACTED;
  const { protocol, username, password, host, pathname, search, hash } = new URL(text);
  const isToken = (segment: string): boolean => segment.length >= MIN_PATH_TOKEN_CHARACTERS && /[\dA-Z]/.test(segment);
  const path = pathname.split('/').map((segment) => (isToken(segment) ? REDACTED : segment));
  const query = search
    .slice(1)
    .split('&')
    .map((pair) => `${/^[^=]+=(?=[^=])/.exec(pair)?.[0] ?? ''}${REDACTED}`);
  return [
    `${protocol}//${username || password ? `${REDACTED}@` : ''}${host}${path.join('/')}`,
    search && `?${query.join('&')}`,
    hash && `#${REDACTED}`,
  ].join('');
}
