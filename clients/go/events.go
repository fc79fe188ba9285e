package ledger

import (
	"context"
	"iter"

	"google.golang.org/protobuf/proto"

	"ledger-node/clients/go/ledgerv1"
	"ledger-node/clients/go/logv1"
)

// Event describes one request that took effect or was permanently refused.
type Event = ledgerv1.Event

const eventRecordType = 2

// ListEvents returns the next events, oldest first unless NewestFirst is set. Pass NextCursor as After to continue.
func (c *Client) ListEvents(ctx context.Context, request *ledgerv1.EventsRequest) (*ledgerv1.EventsResponse, error) {
	return call[ledgerv1.EventsResponse](ctx, c, plan{method: ledgerv1.Events_ListEvents_FullMethodName}, request)
}

// WatchEvents yields the events, and waits for more at the end. If a node fails, it continues on another without gaps or
// duplicates. An error, including the end of the context, is the last item.
func (c *Client) WatchEvents(ctx context.Context, request *ledgerv1.EventsRequest) iter.Seq2[*Event, error] {
	return func(yield func(*Event, error) bool) {
		if err := refuseEmptyLists(request); err != nil {
			yield(nil, err)
			return
		}
		next := new(ledgerv1.EventsRequest)
		proto.Merge(next, request)
		open := func(ctx context.Context, l *link) (ledgerv1.Events_WatchEventsClient, error) {
			return ledgerv1.NewEventsClient(l).WatchEvents(ctx, proto.CloneOf(next))
		}
		err := follow(ctx, c, open, func(page *ledgerv1.EventsResponse) bool {
			for _, event := range page.Events {
				if !yield(event, nil) {
					return false
				}
			}
			next.After, next.FromTime = page.NextCursor, nil
			return true
		})
		if err != nil {
			yield(nil, err)
		}
	}
}

// JoinEvents is like [Client.Join], for the ledger's events. The request's Filter may have EventTypes, Accounts and
// Ledgers, and must be the same for all members of the consumer.
func (c *Client) JoinEvents(ctx context.Context, request *logv1.JoinConsumerRequest, handle func(*Event) error) error {
	if err := refuseEmptyLists(request.GetFilter()); err != nil {
		return err
	}
	first := &logv1.JoinConsumerRequest{Filter: &logv1.RecordFilter{Types: []uint32{eventRecordType}}}
	proto.Merge(first, request)
	return c.Join(ctx, first, func(record Record) error {
		list := new(ledgerv1.EventList)
		if err := proto.Unmarshal(record.Value, list); err != nil {
			return malformedAnswer("The events at offset %d cannot be decoded: %w.", record.Offset, err)
		}
		for _, event := range list.Events {
			if err := handle(event); err != nil {
				return err
			}
		}
		return nil
	})
}
