package ledger

import (
	"regexp"
	"strconv"
)

// Failures of further keys are not remembered. This covers all records that a producer can have in flight.
const maxFailedKeys = 4096

// Servers give the number that the partition expects next only in the message.
var missingSequencePattern = regexp.MustCompile(`has sequence (\d+), not`)

type recordName struct {
	sequence uint64
	// routingKey is the record's key if the server chooses the partition by it.
	routingKey string
}

type recordFailure struct {
	sequence           uint64
	err                *Error
	mayHaveBeenApplied bool
}

// producerFailures has the records of a producer that have finally failed, until they are known to be in the log. The
// client does not know which keys share a partition, and thus a series of numbers. It therefore keeps the first failure
// of each key.
type producerFailures map[string]*recordFailure

func (f producerFailures) noteFailed(record recordName, err *Error, mayHaveBeenApplied bool) {
	first := f[record.routingKey]
	if (first == nil && len(f) < maxFailedKeys) || (first != nil && record.sequence <= first.sequence) {
		f[record.routingKey] = &recordFailure{record.sequence, err, mayHaveBeenApplied}
	}
}

func (f producerFailures) noteAppended(record recordName) {
	if first := f[record.routingKey]; first != nil && record.sequence >= first.sequence {
		delete(f, record.routingKey)
	}
}

// before returns the failure that has left a gap before a record, or nil. The refusal is the server's answer that
// earlier records are missing, or nil if the record has none.
func (f producerFailures) before(record recordName, refusal *Error) (nearest *recordFailure) {
	if own := f[record.routingKey]; own != nil && own.sequence < record.sequence {
		return own
	}
	missing, isKnown := missingSequence(refusal)
	if !isKnown {
		return nil
	}
	for _, failure := range f {
		if failure.sequence == missing {
			return failure
		}
		// This record may have been appended after all, so that the gap begins at a later record of its key.
		mayPrecede := failure.mayHaveBeenApplied && failure.sequence < missing
		if mayPrecede && (nearest == nil || failure.sequence > nearest.sequence) {
			nearest = failure
		}
	}
	return nearest
}

func missingSequence(refusal *Error) (sequence uint64, isKnown bool) {
	if refusal == nil {
		return 0, false
	}
	if match := missingSequencePattern.FindStringSubmatch(refusal.Message); match != nil {
		sequence, err := strconv.ParseUint(match[1], 10, 64)
		return sequence, err == nil
	}
	return 0, refusal.Reason == ReasonProducerUnknown
}
