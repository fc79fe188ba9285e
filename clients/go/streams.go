package ledger

import (
	"cmp"
	"context"
	"iter"

	"google.golang.org/protobuf/proto"

	"ledger-node/clients/go/ledgerv1"
	"ledger-node/clients/go/logv1"
)

// Record is a record of a stream or of the ledger's log.
type Record struct {
	*logv1.Record
	Partition uint32
}

// LedgerRecord decodes a command of the ledger and its outcome. It returns nil for a value that a program produced.
func (r Record) LedgerRecord() (*ledgerv1.LogRecord, error) {
	if r.Type != 1 {
		return nil, nil
	}
	record := new(ledgerv1.LogRecord)
	if err := proto.Unmarshal(r.Value, record); err != nil {
		return nil, malformedAnswer("The record at offset %d cannot be decoded: %w.", r.Offset, err)
	}
	return record, nil
}

// CreateStream creates a stream. It also succeeds if an identical one exists.
func (c *Client) CreateStream(ctx context.Context, request *logv1.CreateStreamRequest) (*logv1.Stream, error) {
	p := plan{method: logv1.Log_CreateStream_FullMethodName, kind: idempotent}
	response, err := call[logv1.CreateStreamResponse](ctx, c, p, request)
	return response.GetStream(), err
}

// SetRetention changes the limits of a stream that are not 0. NoRetentionBytes and NoRetentionMs remove a limit. Without
// either limit, the stream follows the retention flags of the nodes.
func (c *Client) SetRetention(ctx context.Context, request *logv1.SetStreamRetentionRequest) (*logv1.Stream, error) {
	p := plan{method: logv1.Log_SetStreamRetention_FullMethodName, kind: idempotent}
	response, err := call[logv1.SetStreamRetentionResponse](ctx, c, p, request)
	return response.GetStream(), err
}

// DescribeStream returns the partitions and consumers of a stream. The empty name means the ledger's log.
func (c *Client) DescribeStream(ctx context.Context, name string) (*logv1.DescribeStreamResponse, error) {
	p := plan{method: logv1.Log_DescribeStream_FullMethodName}
	return call[logv1.DescribeStreamResponse](ctx, c, p, &logv1.DescribeStreamRequest{Name: name})
}

// Produce appends a record. After a lost response, it is resent only if it has an IdempotencyKey or a ProducerId.
// Otherwise the call fails with [ReasonOutcomeUnknown]. Concurrent calls with one ProducerId are appended in the order
// of their sequence numbers. If one of them finally fails, its successors fail with the same reason.
func (c *Client) Produce(ctx context.Context, request *logv1.ProduceRequest) (*logv1.ProduceResponse, error) {
	p := plan{method: logv1.Log_Produce_FullMethodName, kind: once, batched: true}
	if request.IdempotencyKey != "" || request.ProducerId != 0 {
		p.kind = idempotent
	}
	if request.ProducerId != 0 {
		return c.produceInOrder(ctx, p, request)
	}
	return call[logv1.ProduceResponse](ctx, c, p, request)
}

// Consume yields the records of one partition, and waits for more at its end. If a node fails, it continues on another
// without gaps or duplicates. If the stream is deleted, it fails with [ReasonStreamNotFound], even if the stream has been
// created again. Set Partition if a named stream has several. An error, including the end of the context, is the last item.
func (c *Client) Consume(ctx context.Context, request *logv1.ConsumeRequest) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		if err := refuseEmptyLists(request); err != nil {
			yield(Record{}, err)
			return
		}
		offset, createdAt := request.Offset, request.GetStreamCreatedAt()
		open := func(ctx context.Context, l *link) (logv1.Log_ConsumeStreamClient, error) {
			next := proto.CloneOf(request)
			next.Offset, next.MaxRecords = offset, cmp.Or(request.MaxRecords, 1000)
			next.StreamCreatedAt = new(createdAt)
			return logv1.NewLogClient(l).ConsumeStream(ctx, next)
		}
		err := follow(ctx, c, open, func(response *logv1.ConsumeResponse) bool {
			createdAt = cmp.Or(createdAt, response.StreamCreatedAt)
			for _, record := range response.Records {
				if record.Offset < offset || (request.Filter == nil && record.Offset != offset) {
					yield(Record{}, malformedAnswer("The stream has offset %d where %d was expected.", record.Offset, offset))
					return false
				}
				if !yield(Record{record, request.GetPartition()}, nil) {
					return false
				}
				offset = record.Offset + 1
			}
			offset = max(offset, response.NextOffset)
			return true
		})
		if err != nil {
			yield(Record{}, err)
		}
	}
}

// WatchBalances yields the current balances, and then those that have changed. A slow reader skips intermediate
// balances, but never sees an older one after a newer one. An error is the last item.
func (c *Client) WatchBalances(ctx context.Context, accounts ...string) iter.Seq2[[]*ledgerv1.Balance, error] {
	return func(yield func([]*ledgerv1.Balance, error) bool) {
		token, known := "", map[string]*ledgerv1.Balance{}
		open := func(ctx context.Context, l *link) (ledgerv1.Ledger_WatchBalancesClient, error) {
			request := &ledgerv1.WatchBalancesRequest{Accounts: accounts, Consistency: AtLeast(token)}
			return ledgerv1.NewLedgerClient(l).WatchBalances(ctx, request)
		}
		err := follow(ctx, c, open, func(response *ledgerv1.WatchBalancesResponse) bool {
			token = response.Position.GetToken()
			c.seen.observe(token)
			var changed []*ledgerv1.Balance
			for _, balance := range response.Balances {
				if !proto.Equal(known[balance.Account], balance) {
					known[balance.Account] = balance
					changed = append(changed, balance)
				}
			}
			return len(changed) == 0 || yield(changed, nil)
		})
		if err != nil {
			yield(nil, err)
		}
	}
}
