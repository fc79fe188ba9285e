package ledger

import (
	"context"
	"sync"
	"time"
)

const (
	// maxInFlight applies separately to reads and writes, so that writes that wait for a leader do not hold up reads.
	maxInFlight = 2048
	// This many writes keep a node busy. The client sends more only once the cluster has shown that it keeps up.
	minInFlight = 256
	// A response time counts for this long, or for twice its own length.
	responseMemory = 2 * time.Second
)

// A window limits the calls in flight. That of writes adapts to the cluster's pace, as docs/limits.md describes.
type window struct {
	slots chan struct{}

	mu sync.Mutex
	// excess is the number of slots that should be out of use, and withheld is the number that are.
	excess   float64
	withheld int
	longest  time.Duration
	forgetAt time.Time
}

func newWindow(size int) *window {
	w := &window{slots: make(chan struct{}, maxInFlight), excess: float64(maxInFlight - size), withheld: maxInFlight - size}
	for range w.withheld {
		w.slots <- struct{}{}
	}
	return w
}

// enter takes a slot, and reports whether it had to wait for one.
func (w *window) enter(ctx context.Context, deadline time.Time) (bool, *Error) {
	select {
	case w.slots <- struct{}{}:
		return false, nil
	default:
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	select {
	case w.slots <- struct{}{}:
		return true, nil
	case <-ctx.Done():
		return true, contextError(ctx.Err())
	}
}

func (w *window) leave() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for w.withheld++; w.withheld > int(w.excess); w.withheld-- {
		<-w.slots
	}
}

// record takes note of a response. The window grows more slowly than it shrinks, so that few responses stay slow.
func (w *window) record(took time.Duration, isOverloaded bool) {
	now := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	if took >= w.longest || now.After(w.forgetAt) {
		w.longest, w.forgetAt = took, now.Add(max(responseMemory, 2*took))
	}
	if isOverloaded {
		w.excess = min(w.excess+1, maxInFlight-minInFlight)
	} else {
		w.excess = max(w.excess-1.0/4, 0)
	}
}

func (w *window) responseTime(now time.Time) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if now.After(w.forgetAt) {
		return 0
	}
	return w.longest
}

// attemptTime is long enough for a busy node, and leaves half of the timeout for a retry if the node goes silent.
func (w *window) attemptTime(timeout time.Duration, now time.Time) time.Duration {
	return min(4*w.responseTime(now), timeout/2)
}

// isTooLate reports whether a write has waited so long that sending it would probably leave its outcome unknown.
func (w *window) isTooLate(deadline time.Time, timeout time.Duration) bool {
	now := time.Now()
	return deadline.Sub(now) < min(max(3*w.responseTime(now), timeout/10), timeout/2)
}
