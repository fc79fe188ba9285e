package ledger

import (
	"context"
	"math/rand/v2"
	"time"
)

// A signal wakes one goroutine. Notifications that it has not received yet count as one.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (s signal) notify() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// backoff doubles from 25 to 500 ms, and jitter shortens it by up to half.
func backoff(failures int) time.Duration {
	limit := min(25*time.Millisecond<<min(failures, 5), 500*time.Millisecond)
	return limit - rand.N(limit/2)
}

// sleep returns false if the context ends first.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-time.After(duration):
		return true
	case <-ctx.Done():
		return false
	}
}
