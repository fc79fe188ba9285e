/** The result of decoding a request that is not a valid encoding of its message type. */
export class MalformedRequest {
  constructor(
    /** A clause that says what is wrong and in which field. */
    readonly reason: string,
  ) {}
}

/** A request in which an `optional` string is set but blank. */
export class BlankFieldRequest extends MalformedRequest {
  constructor(readonly field: string) {
    super(`${field} is empty`);
  }
}
