package ledger

import (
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

func TestWindowShrinksAndRecovers(t *testing.T) {
	w := newWindow(minInFlight)
	for _, expected := range []int{maxInFlight, minInFlight, maxInFlight} {
		for range 10 * maxInFlight {
			if _, err := w.enter(t.Context(), time.Now(), commonLane); err != nil {
				t.Fatal(err)
			}
			w.record(0, expected == minInFlight)
			w.leave(commonLane)
		}
		if free := fill(t, w, commonLane); free != expected {
			t.Errorf("%d slots are free instead of %d", free, expected)
		}
		for range expected {
			w.leave(commonLane)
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
