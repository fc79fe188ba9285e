package ledger

import (
	"encoding/base64"
	"encoding/binary"
	"maps"
	"slices"
	"sync"
	"time"

	"ledger-node/clients/go/ledgerv1"
)

// Consistency says how current a read must be. Without one, a read reflects every acknowledged write.
type Consistency = ledgerv1.Consistency

// AtLeast asks for a state that is at least as recent as a consistency token, which may come from another program.
// With an empty token, the read is linearizable.
func AtLeast(token string) *Consistency {
	if token == "" {
		return nil
	}
	return &Consistency{Level: ledgerv1.ConsistencyLevel_AT_LEAST, Token: token}
}

// Stale accepts a node's own state if it is at most this old. Zero accepts any age.
func Stale(maxAge time.Duration) *Consistency {
	consistency := &Consistency{Level: ledgerv1.ConsistencyLevel_STALE}
	if maxAge != 0 {
		consistency.MaxStalenessMs = uint64(max(maxAge.Milliseconds(), 1))
	}
	return consistency
}

// ConsistencyToken covers everything that this client has read from or written to the ledger, in all partitions.
func (c *Client) ConsistencyToken() string {
	return c.seen.token()
}

func lastOf(consistency []*Consistency) *Consistency {
	if len(consistency) == 0 {
		return nil
	}
	return consistency[len(consistency)-1]
}

// seenPositions keeps the highest log index of each partition. The server's consistency-token.ts defines the formats.
type seenPositions struct {
	mu               sync.Mutex
	last             string
	cluster          []byte
	indexes          map[uint16]uint64
	hasUnknownFormat bool
}

func (s *seenPositions) observe(token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if token == "" || token == s.last {
		return
	}
	s.last = token
	if s.indexes == nil {
		s.indexes = map[uint16]uint64{}
	}
	raise := func(partition uint16, index uint64) { s.indexes[partition] = max(s.indexes[partition], index) }
	switch raw, err := base64.RawURLEncoding.DecodeString(token); {
	case err == nil && len(raw) == 20 && raw[0] == 1:
		s.cluster = raw[12:]
		raise(binary.LittleEndian.Uint16(raw[2:]), binary.LittleEndian.Uint64(raw[4:]))
	case err == nil && len(raw) > 9 && len(raw)%8 == 1 && raw[0] == 2:
		s.cluster = raw[1:9]
		for position := range slices.Chunk(raw[9:], 8) {
			raise(binary.BigEndian.Uint16(position), binary.BigEndian.Uint64(position)&(1<<48-1))
		}
	default:
		// A newer format cannot be merged. Without a token, reads are linearizable, which is always recent enough.
		s.hasUnknownFormat = true
	}
}

func (s *seenPositions) token() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.indexes) == 0 || s.hasUnknownFormat {
		return ""
	}
	partitions := slices.Sorted(maps.Keys(s.indexes))
	if len(partitions) == 1 {
		raw := binary.LittleEndian.AppendUint16([]byte{1, 0}, partitions[0])
		raw = binary.LittleEndian.AppendUint64(raw, s.indexes[partitions[0]])
		return base64.RawURLEncoding.EncodeToString(append(raw, s.cluster...))
	}
	raw := append([]byte{2}, s.cluster...)
	for _, partition := range partitions {
		raw = binary.BigEndian.AppendUint64(raw, uint64(partition)<<48|s.indexes[partition])
	}
	return base64.RawURLEncoding.EncodeToString(raw)
}
