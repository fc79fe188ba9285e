package ledger

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"ledger-node/clients/go/ledgerv1"
)

type callKind int

const (
	read callKind = iota
	// An idempotent write is safe to repeat.
	idempotent
	// A write of this kind is not repeated if it may have been applied.
	once
	// A keyed write is idempotent if the ledger knows idempotency keys, and is otherwise made once.
	keyed
)

const rulesWithKeys = 6

// An attempt with less time than this would only turn a definite error into an unknown outcome.
const minAttempt = 100 * time.Millisecond

type plan struct {
	method  string
	kind    callKind
	batched bool
	// id identifies the transfer or transaction in errors.
	id string
}

// call is like invoke, but allocates the response.
func call[T any, Response interface {
	*T
	proto.Message
}](ctx context.Context, c *Client, p plan, request proto.Message) (*T, error) {
	response := new(T)
	if err := c.invoke(ctx, p, request, Response(response)); err != nil {
		return nil, err
	}
	return response, nil
}

// invoke makes attempts until one succeeds, the error is permanent or the time is up.
func (c *Client) invoke(ctx context.Context, p plan, request, response proto.Message) error {
	var state attempts
	if p.kind != read {
		if !c.writes.accept() {
			return state.finalError(closedError(), p.id)
		}
		defer c.writes.end()
	} else if !p.batched { // The batched reads look up what they name, and have no filters.
		if err := refuseEmptyLists(request); err != nil {
			return err
		}
	}
	last := c.retry(ctx, p, &state, request, response)
	if last == nil {
		if positioned, ok := response.(interface{ GetPosition() *ledgerv1.ReadPosition }); ok {
			c.seen.observe(positioned.GetPosition().GetToken())
		}
		return nil
	}
	return state.finalError(last, p.id)
}

func (c *Client) retry(ctx context.Context, p plan, state *attempts, request, response proto.Message) *Error {
	encoded, err := proto.Marshal(request)
	if err != nil {
		return invalidArgument("The request cannot be encoded: %w.", err)
	}
	deadline, slots := c.deadline(ctx), c.writeSlots
	timeout := time.Until(deadline)
	if p.kind == read {
		slots = c.readSlots
	}
	if err := c.confirmRules(ctx, deadline, request); err != nil {
		return err
	}
	if p.kind == keyed {
		if p.kind = once; c.nodes.rulesVersion.Load() >= rulesWithKeys {
			p.kind = idempotent
		}
	}
	if p.kind == idempotent && !p.batched {
		ctx = withIdempotencyKey(ctx)
	}
	lane := c.nodes.placement().laneOf(request, p.id)
	isDelayed, failure := slots.enter(ctx, deadline, lane)
	if failure != nil {
		return failure
	}
	defer slots.leave(lane)
	for ctx.Err() == nil {
		if isDelayed && p.kind != read && !state.mayHaveBeenApplied && slots.isTooLate(deadline, timeout) {
			return overloadedError()
		}
		l, err := c.nodes.pickNamed(ctx, deadline, c.nodes.placement().leaderOf(request), p.kind != read, state.avoid)
		if err != nil {
			return err
		}
		start, end := time.Now(), deadline
		// Each timeout doubles the next attempt's time, because a slow query would otherwise never finish.
		allowed := max(c.config.AttemptTimeout<<min(state.timeouts, 8), slots.attemptTime(timeout, start))
		if spare := deadline.Sub(start) - allowed; spare > 0 && p.kind != once {
			end = deadline.Add(-spare)
		}
		l.expectAnswer(timeout)
		if err = attempt(ctx, l, p, end, encoded, request, response); err == nil {
			if err = state.failureOf(itemResults(p, response)); err == nil {
				if took := time.Since(start); p.kind != read && p.batched {
					slots.record(took, took > c.config.AttemptTimeout/3)
				}
				return nil
			}
		} else if err.blamesNode() {
			c.blame(l, start, end)
		}
		isDelayed = isDelayed || err.Reason == ReasonOverloaded
		if p.kind != read && (err.Reason == ReasonOverloaded || err.Reason == ReasonDeadline) {
			slots.record(0, true)
		}
		if p.kind != read {
			state.noteFailure(err)
		}
		if p.kind == once && state.mayHaveBeenApplied {
			return err
		}
		if err = c.prepareRetry(ctx, state, l, err, deadline); err != nil {
			return err
		}
	}
	return contextError(ctx.Err())
}

// withIdempotencyKey gives all attempts one key, so that a delayed one cannot undo a later change. It replaces a key that
// the context already has, which a service may have inherited from its own caller and may use for several calls.
func withIdempotencyKey(ctx context.Context) context.Context {
	inherited, _ := metadata.FromOutgoingContext(ctx)
	headers := inherited.Copy()
	headers.Set("idempotency-key", NewID())
	return metadata.NewOutgoingContext(ctx, headers)
}

// blame takes a node out of use. One caller's short deadline says nothing about the node, so a probe decides in that case.
func (c *Client) blame(l *link, start, end time.Time) {
	allowed := end.Sub(start)
	// The server gives up somewhat before the deadline, with various reasons.
	if allowed < min(c.config.AttemptTimeout, c.config.Timeout/2) && time.Since(start) > allowed/2 {
		c.nodes.probeAll()
	} else {
		c.nodes.failed(l)
	}
}

// prepareRetry waits until the next attempt is due, or returns the error to give up with.
func (c *Client) prepareRetry(ctx context.Context, state *attempts, l *link, err *Error, deadline time.Time) *Error {
	if err.Reason == ReasonCredentialsInvalid && !state.hasRenewedToken {
		state.hasRenewedToken = true
		c.nodes.tokens.rejected.Store(true)
		return nil
	}
	if err.Reason == ReasonDeadline || err.Reason == ReasonProjectionBehind {
		state.timeouts++
	}
	// An avoided node is picked only when all usable nodes have been tried.
	hasTriedAll := slices.Contains(state.avoid, l)
	if hasTriedAll && err.nodeCannotAnswer() && state.timeouts == 0 && !c.nodes.isDiscovering() {
		return err
	}
	delay := max(backoff(state.failures), err.RetryAfter)
	if err.Code != codes.ResourceExhausted {
		if hasTriedAll {
			state.avoid = nil
		} else {
			delay = backoff(state.failures) // The server's delay does not apply to another node.
		}
		state.avoid = append(state.avoid, l)
	}
	state.failures++
	if !err.isTemporary() || time.Until(deadline) < delay+minAttempt {
		return err
	}
	if !sleep(ctx, delay) {
		return contextError(ctx.Err())
	}
	return nil
}

func attempt(ctx context.Context, l *link, p plan, end time.Time, encoded []byte, request, response proto.Message) *Error {
	if p.batched && len(encoded) <= maxBatchedRequestBytes {
		answer, err := l.batchStream().call(ctx, p.method, encoded, end)
		if err == nil {
			if err := proto.Unmarshal(answer, response); err != nil {
				return malformedAnswer("The server's answer cannot be decoded: %w.", err)
			}
			return nil
		}
		if err.Reason != ReasonMethodNotBatched {
			return err
		}
	}
	if p.batched {
		// A batch has no metadata, and a key that the context has inherited must not become the key of a large record.
		headers, _ := metadata.FromOutgoingContext(ctx)
		headers.Delete("idempotency-key")
		ctx = metadata.NewOutgoingContext(ctx, headers)
	}
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	err := l.Invoke(ctx, p.method, request, response)
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return contextError(ctx.Err())
	}
	return fromGRPC(err)
}
