package ledger

import "testing"

// startAll returns the records that the producer sends without waiting for an answer.
func startAll(p *producer) (started []*turn) {
	for p.starting != nil {
		started = append(started, p.starting)
		<-p.starting.maySend
		p.queued(p.starting)
	}
	return started
}

func TestOnlyAThrottledProducerSlowsDown(t *testing.T) {
	for wasThrottled, wanted := range map[bool]int{false: 900, true: 50} {
		p := new(producerOrder).acquire(producerName{})
		for sequence := range uint64(1000) {
			p.join(recordName{sequence: sequence})
		}
		for _, record := range startAll(p) {
			if record.sequence < 100 {
				p.end(record, nil, false)
			} else {
				p.end(record, &Error{Reason: ReasonSequenceGap}, wasThrottled)
			}
		}
		if resent := len(startAll(p)); resent != wanted {
			t.Errorf("The producer resent %d records instead of %d.", resent, wanted)
		}
	}
}

func TestAnEarlyHighNumberLetsNoOtherRecordOvertake(t *testing.T) {
	p := new(producerOrder).acquire(producerName{})
	for _, sequence := range []uint64{999, 0, 2} {
		p.join(recordName{sequence: sequence})
	}
	if startAll(p); len(p.waiting) != 1 {
		t.Error("The record 2 was sent before the record 1.")
	}
}
