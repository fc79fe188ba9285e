package ledger

import (
	"context"
	"io"

	"google.golang.org/grpc"
)

// receiveAll passes the responses of a server stream to handle until the stream ends. It tries another node only before
// the first response. Such a call can take minutes, so Config.Timeout limits only the search for a node.
func receiveAll[T any](ctx context.Context, c *Client, kind callKind, open func(context.Context, *link) (grpc.ServerStreamingClient[T], error), handle func(*T) error) error {
	if kind != read {
		if !c.writes.accept() {
			return closedError()
		}
		defer c.writes.end()
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if kind == idempotent {
		ctx = withIdempotencyKey(ctx)
	}
	var state attempts
	for deadline := c.deadline(ctx); ; {
		l, failure := c.nodes.pick(ctx, deadline, kind != read, state.avoid)
		if failure != nil {
			return state.finalError(failure, "")
		}
		hasResponded := false
		stream, err := open(ctx, l)
		for err == nil {
			var response *T
			if response, err = stream.Recv(); err == io.EOF {
				return nil
			} else if err == nil {
				hasResponded = true
				if err := handle(response); err != nil {
					return err
				}
			}
		}
		if failure = fromGRPC(err); ctx.Err() != nil {
			failure = contextError(ctx.Err())
		}
		if kind != read && (hasResponded || failure.mayHaveBeenApplied()) {
			state.mayHaveBeenApplied = true
		}
		if !hasResponded {
			failure = c.prepareRetry(ctx, &state, l, failure, deadline)
		}
		if failure != nil {
			return state.finalError(failure, "")
		}
	}
}
