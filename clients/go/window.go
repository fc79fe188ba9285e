package ledger

import (
	"container/list"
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

// A lane has the writes that need the same partitions, so that a partition that is down holds up no others.
type lane struct {
	low, high int
	// share is the part of the window that the lane can use even if other lanes have filled the window.
	share float64
}

// commonLane has the calls whose partitions are unknown or don't matter.
var commonLane = lane{noPartition, noPartition, 1.0 / 8}

type laneState struct {
	share    float64
	inFlight int
	// waiting has a channel for each waiting call, which is closed when the call gets its slot.
	waiting list.List
	// turn is the lane's element of window.turns while it has waiting calls.
	turn *list.Element
}

// A window limits the calls in flight. That of writes adapts to the cluster's pace; see docs/internals/overload.md.
type window struct {
	mu       sync.Mutex
	limit    float64
	inFlight int
	lanes    map[lane]*laneState
	turns    list.List
	longest  time.Duration
	forgetAt time.Time
}

func newWindow(size int) *window {
	return &window{limit: float64(size), lanes: map[lane]*laneState{}}
}

// enter takes a slot, and reports whether it had to wait for one.
func (w *window) enter(ctx context.Context, deadline time.Time, l lane) (bool, *Error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	state := w.lanes[l]
	if state == nil {
		state = &laneState{share: l.share}
		w.lanes[l] = state
	}
	if state.turn == nil {
		if w.isBelowShareLocked(state) || w.turns.Len() == 0 && float64(w.inFlight) < w.limit {
			w.inFlight++
			state.inFlight++
			return false, nil
		}
		state.turn = w.turns.PushBack(state)
	}
	admitted := make(chan struct{})
	waiter := state.waiting.PushBack(admitted)
	w.mu.Unlock()
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	select {
	case <-admitted:
	case <-ctx.Done():
	}
	w.mu.Lock()
	select {
	case <-admitted:
		return true, nil
	default:
		w.removeLocked(state, waiter)
		return true, contextError(ctx.Err())
	}
}

func (w *window) leave(l lane) {
	w.mu.Lock()
	defer w.mu.Unlock()
	state := w.lanes[l]
	w.inFlight--
	state.inFlight--
	for state.turn != nil && w.isBelowShareLocked(state) {
		w.admitLocked(state)
	}
	for w.turns.Len() > 0 && float64(w.inFlight) < w.limit {
		w.admitLocked(w.turns.Front().Value.(*laneState))
	}
}

func (w *window) isBelowShareLocked(state *laneState) bool {
	// With very many lanes, one slot for each would multiply the window.
	return state.inFlight < int(state.share*w.limit) || state.inFlight == 0 && float64(w.inFlight) < 2*w.limit
}

func (w *window) admitLocked(state *laneState) {
	w.inFlight++
	state.inFlight++
	w.turns.MoveToBack(state.turn)
	waiter := state.waiting.Front()
	close(waiter.Value.(chan struct{}))
	w.removeLocked(state, waiter)
}

func (w *window) removeLocked(state *laneState, waiter *list.Element) {
	if state.waiting.Remove(waiter); state.waiting.Len() == 0 {
		w.turns.Remove(state.turn)
		state.turn = nil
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
		w.limit = max(w.limit-1, minInFlight)
	} else {
		w.limit = min(w.limit+1.0/4, maxInFlight)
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
