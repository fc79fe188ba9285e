package ledger

import (
	"testing"
	"time"
)

func TestWindowShrinksAndRecovers(t *testing.T) {
	w := newWindow(minInFlight)
	for _, expected := range []int{maxInFlight, minInFlight, maxInFlight} {
		for range 10 * maxInFlight {
			if _, err := w.enter(t.Context(), time.Now()); err != nil {
				t.Fatal(err)
			}
			w.record(0, expected == minInFlight)
			w.leave()
		}
		if free := cap(w.slots) - len(w.slots); free != expected {
			t.Errorf("%d slots are free instead of %d", free, expected)
		}
	}
}

func TestSlowResponsesLengthenAttemptsAndRefuseLateWrites(t *testing.T) {
	const hour = time.Hour
	w, now := newWindow(minInFlight), time.Now()
	if w.isTooLate(now.Add(2*hour), 10*hour) {
		t.Error("a write was refused although no response was slow")
	}
	w.record(hour, true)
	if !w.isTooLate(now.Add(2*hour), 10*hour) || w.isTooLate(now.Add(4*hour), 10*hour) {
		t.Error("a write should need three response times")
	}
	if w.attemptTime(10*hour, now) != 4*hour || w.attemptTime(6*hour, now) != 3*hour {
		t.Error("an attempt should get four response times, but at most half of the timeout")
	}
	if w.attemptTime(10*hour, now.Add(3*hour)) != 0 {
		t.Error("an old response time still counts")
	}
}
