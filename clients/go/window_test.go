package ledger

import (
	"encoding/json"
	"errors"
	"os"
	"testing"
	"time"

	"ledger-node/clients/go/ledgerv1"
	"ledger-node/clients/go/logv1"
)

// fill takes all slots that the lane can get, and returns their number.
func fill(t *testing.T, w *window, l lane) (count int) {
	for ; count <= maxInFlight; count++ {
		if _, err := w.enter(t.Context(), time.Now(), l); err != nil {
			break
		}
	}
	return count
}

func laneBetween(payer, payee uint64, partitions uint32) lane {
	p := placement{&logv1.GetServersResponse{LedgerPartitions: partitions, PartitionLeaders: []string{"n"}}}
	transfer := &Transfer{DebitHandle: payer<<32 + 1, CreditHandle: payee<<32 + 2}
	return p.laneOf(&ledgerv1.CreateTransfersRequest{Transfers: []*Transfer{transfer}}, "id")
}

func TestWritesThatWaitForOnePartitionLeaveRoomForOthers(t *testing.T) {
	w := newWindow(minInFlight)
	for _, step := range [][3]uint64{{0, 3, 256}, {3, 0, 0}, {0, 0, 32}, {0, 1, 16}} {
		if got := fill(t, w, laneBetween(step[0], step[1], 4)); got != int(step[2]) {
			t.Errorf("%v: got %d slots", step, got)
		}
	}
	healthy := laneBetween(0, 0, 4)
	time.AfterFunc(10*time.Millisecond, func() { w.leave(healthy) })
	if _, err := w.enter(t.Context(), time.Now().Add(time.Minute), healthy); err != nil {
		t.Error(err)
	}
}

func TestManyLanesDoNotMultiplyTheWindow(t *testing.T) {
	w, total := newWindow(minInFlight), 0
	for i := range uint64(64 * 64) {
		total += fill(t, w, laneBetween(i/64, i%64, 64))
	}
	if total > 5*minInFlight/2 {
		t.Errorf("%d writes are in flight", total)
	}
}

type windowStep struct {
	Event                 string
	Lane                  [2]uint64
	Count                 int
	Hours, Timeout, After time.Duration
}

// run reports whether the window behaves as the step expects.
func (step windowStep) run(t *testing.T, w *window) bool {
	l, now := laneBetween(step.Lane[0], step.Lane[1], 4), time.Now()
	duration, timeout := step.Hours*time.Hour, step.Timeout*time.Hour
	switch step.Event {
	case "quick", "overloaded":
		for range step.Count {
			w.record(0, step.Event == "overloaded")
		}
	case "fill":
		return fill(t, w, l) == step.Count
	case "leave":
		for range step.Count {
			w.leave(l)
		}
	case "took":
		w.record(duration, true)
	case "needs":
		return w.isTooLate(now.Add(duration*9/10), timeout) && !w.isTooLate(now.Add(duration*11/10), timeout)
	case "attempt":
		return w.attemptTime(timeout, now.Add(step.After*time.Hour)) == duration
	default:
		return false
	}
	return true
}

func TestSharedTableOfWindows(t *testing.T) {
	var table map[string][]windowStep
	text, err := os.ReadFile("../../test/languages/windows.json")
	if err = errors.Join(err, json.Unmarshal(text, &table)); err != nil {
		t.Fatal(err)
	}
	for name, steps := range table {
		w := newWindow(minInFlight)
		for _, step := range steps {
			if !step.run(t, w) {
				t.Errorf("%s: fails at %+v", name, step)
			}
		}
	}
}
