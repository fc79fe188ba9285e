/** The ways in which bytes from a peer can be invalid. Any of these errors closes the connection. */
export type WireErrorKind =
  /** A header or field has an invalid value. */
  | 'malformed'
  /** A length is above its limit. */
  | 'too_long'
  /** The bytes end before a field does. */
  | 'truncated'
  /** The checksum does not match. */
  | 'checksum'
  /** The bytes are well-formed, but not allowed at this point or from this peer. */
  | 'unexpected';

export class WireFormatError extends Error {
  override readonly name = 'WireFormatError';

  constructor(
    readonly fault: WireErrorKind,
    message: string,
  ) {
    super(message);
  }
}
