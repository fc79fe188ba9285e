package ledger

import (
	"context"
	"time"

	"google.golang.org/grpc"
)

// resume runs session on one node after another until it returns no error. A session also reports whether the node
// accepted its stream. resume gives up if no node has done so within Config.Timeout.
func (c *Client) resume(ctx context.Context, session func(*link) (wasAccepted bool, err error)) error {
	var state attempts
	deadline := time.Now().Add(c.config.Timeout)
	for {
		l, failure := c.nodes.pick(ctx, deadline, false, state.avoid)
		if failure != nil {
			return failure
		}
		wasAccepted, err := session(l)
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return contextError(ctx.Err())
		}
		// The server can report the caller's deadline before the context does.
		if end, ok := ctx.Deadline(); ok && time.Until(end) < minAttempt && fromGRPC(err).blamesNode() {
			return contextError(context.DeadlineExceeded)
		}
		if wasAccepted {
			state, deadline = attempts{}, time.Now().Add(c.config.Timeout)
		}
		if failure = fromGRPC(err); failure.blamesNode() {
			c.nodes.failed(l)
		}
		if failure = c.prepareRetry(ctx, &state, l, failure, deadline); failure != nil {
			return failure
		}
	}
}

// follow passes the responses of a server stream to handle until that returns false.
func follow[T any](ctx context.Context, c *Client, open func(context.Context, *link) (grpc.ServerStreamingClient[T], error), handle func(*T) bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return c.resume(ctx, func(l *link) (bool, error) {
		stream, err := open(ctx, l)
		if err != nil {
			return false, err
		}
		for {
			response, err := stream.Recv()
			if err != nil {
				return isAccepted(stream), err
			}
			if !handle(response) {
				return true, nil
			}
		}
	})
}

// isAccepted reports whether the node sent headers. It refuses a stream without them.
func isAccepted(stream grpc.ClientStream) bool {
	header, err := stream.Header()
	return err == nil && header != nil
}
