import { InterceptingCall, type Interceptor, status } from '@grpc/grpc-js';

/** Watches the calls of one channel, because grpc-js neither shows its socket nor ends its calls when it is closed. */
export class OpenCalls {
  /** The number of messages that the server has sent on all calls. */
  received = 0;
  private readonly calls = new Set<InterceptingCall>();

  readonly interceptor: Interceptor = (options, nextCall) => {
    const call: InterceptingCall = new InterceptingCall(nextCall(options), {
      start: (metadata, _listener, start) => {
        this.calls.add(call);
        start(metadata, {
          onReceiveMessage: (message: unknown, next: (message: unknown) => void) => {
            // A unary call that ends without a response gets null.
            if (message !== null) this.received += 1;
            next(message);
          },
          onReceiveStatus: (result, next) => {
            this.calls.delete(call);
            next(result);
          },
        });
      },
    });
    return call;
  };

  get size(): number {
    return this.calls.size;
  }

  /** Ends all calls as the loss of the connection would. */
  failAll(message: string): void {
    for (const call of [...this.calls]) call.cancelWithStatus(status.UNAVAILABLE, message);
  }
}
