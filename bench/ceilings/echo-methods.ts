import { type MethodDefinition } from '@grpc/grpc-js';

const identity = (bytes: Buffer): Buffer => bytes;

function method(path: string, stream: boolean): MethodDefinition<Buffer, Buffer> {
  return {
    path,
    requestStream: stream,
    responseStream: stream,
    requestSerialize: identity,
    requestDeserialize: identity,
    responseSerialize: identity,
    responseDeserialize: identity,
  };
}

/** Sends raw bytes without any encoding, to measure gRPC itself. */
export const ECHO = { unary: method('/bench.Echo/Unary', false), stream: method('/bench.Echo/Stream', true) };
