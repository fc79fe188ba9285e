package ledger

import (
	"cmp"
	"encoding/hex"
	"hash/fnv"
	"strings"

	"google.golang.org/protobuf/proto"

	"ledger-node/clients/go/ledgerv1"
	"ledger-node/clients/go/logv1"
)

const noPartition = -1

// A placement tells which partition decides a request, and who leads it. A wrong guess, as for a name that is not in
// Unicode's NFC, only makes the request slower. The zero value stands for a ledger with one partition.
type placement struct{ *logv1.GetServersResponse }

func (p placement) partitionOf(request proto.Message) int {
	if p.GetLedgerPartitions() < 2 {
		return noPartition
	}
	switch r := request.(type) {
	case *ledgerv1.CreateTransfersRequest:
		if len(r.GetTransfers()) > 0 {
			return p.partitionOf(r.Transfers[0])
		}
	case *Transfer:
		if partition := p.ofParty(r.GetDebitAccount(), r.GetDebitHandle()); partition != noPartition {
			return partition
		}
		return p.ofID(cmp.Or(r.GetPendingId(), r.GetReverses()))
	case *ledgerv1.SendRequest:
		if len(r.GetFrom()) > 0 {
			return p.ofAccount(r.From[0].GetAccount())
		}
	case *ledgerv1.FollowUpRequest:
		return p.ofID(r.GetTransaction())
	case *ledgerv1.GetTransferRequest, *ledgerv1.GetTransactionRequest, *ledgerv1.LabelTransferRequest:
		return p.ofID(r.(interface{ GetId() string }).GetId())
	case *ledgerv1.GetAccountRequest:
		return p.ofAccount(r.GetName())
	case *ledgerv1.GetBalanceRequest:
		return p.ofAccount(r.GetAccount())
	}
	return noPartition
}

// laneOf returns the lane of the first two partitions that a payment needs. Half of the window is divided among the single
// partitions and half among the pairs. Partitions that are on the same nodes fail together, and share one lane.
func (p placement) laneOf(request proto.Message, id string) lane {
	if id == "" || len(p.GetPartitionLeaders()) == 0 {
		return commonLane
	}
	first := p.partitionOf(request)
	if first == noPartition {
		return commonLane
	}
	second := first
	use := func(partition int) {
		if second == first && partition != noPartition {
			second = partition
		}
	}
	switch r := request.(type) {
	case *ledgerv1.CreateTransfersRequest:
		for _, transfer := range r.Transfers {
			use(p.partitionOf(transfer))
			use(p.ofParty(transfer.GetCreditAccount(), transfer.GetCreditHandle()))
		}
	case *ledgerv1.SendRequest:
		for _, source := range r.From {
			use(p.ofAccount(source.GetAccount()))
		}
		for _, destination := range r.To {
			use(p.ofAccount(destination.GetAccount()))
		}
	}
	use(p.ofID(id))
	count := float64(p.LedgerPartitions)
	if first == second {
		return lane{first, first, 1 / (2 * count)}
	}
	return lane{min(first, second), max(first, second), 1 / (count * count)}
}

func (p placement) ofParty(name string, handle uint64) int {
	if name != "" {
		return p.ofAccount(name)
	}
	if partition := handle >> 32; handle != 0 && partition < uint64(p.LedgerPartitions) {
		return int(partition)
	}
	return noPartition
}

func (p placement) ofID(id string) int {
	if !p.PlacesIds || id == "" {
		return noPartition
	}
	if uuid := parseUUID(id); uuid != nil {
		return int(uuid[15]) % int(p.LedgerPartitions)
	}
	return p.ofText(id)
}

func (p placement) ofAccount(name string) int { return p.ofText(strings.TrimSpace(name)) }

func (p placement) ofText(text string) int {
	_, rest, _ := strings.Cut(text, "{")
	if key, _, isClosed := strings.Cut(rest, "}"); p.PlacementKeys && isClosed && key != "" {
		text = key
	}
	first := 0
	if p.FirstPartitionEmpty {
		first = 1
	}
	hash := fnv.New32a()
	hash.Write([]byte(text))
	remainder := int(int32(hash.Sum32())) % (int(p.LedgerPartitions) - first)
	return first + max(remainder, -remainder)
}

// leaderOf returns the name of the node that leads the request's partition, or "" if that is unknown.
func (p placement) leaderOf(request proto.Message) string {
	if partition := p.partitionOf(request); partition != noPartition && partition < len(p.PartitionLeaders) {
		return p.PartitionLeaders[partition]
	}
	return ""
}

// newID returns an id that the request's partition can use without claiming it from another one.
func (p placement) newID(request proto.Message) string {
	return inPartition(NewID(), p.partitionOf(request))
}

// inPartition replaces the last byte of a UUID, which selects its partition.
func inPartition(uuid string, partition int) string {
	if partition == noPartition {
		return uuid
	}
	return uuid[:len(uuid)-2] + hex.EncodeToString([]byte{byte(partition)})
}
