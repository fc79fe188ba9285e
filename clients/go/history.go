package ledger

import (
	"context"
	"iter"

	"google.golang.org/protobuf/proto"

	"ledger-node/clients/go/ledgerv1"
)

// GetTransfer returns the transfer with this id.
func (c *Client) GetTransfer(ctx context.Context, id string, consistency ...*Consistency) (*ledgerv1.TransferView, error) {
	p := plan{method: ledgerv1.Ledger_GetTransfer_FullMethodName, batched: true}
	request := &ledgerv1.GetTransferRequest{Id: id, Consistency: lastOf(consistency)}
	response, err := call[ledgerv1.GetTransferResponse](ctx, c, p, request)
	return response.GetTransfer(), err
}

// GetTransaction returns the transfers of a transaction, and how much is on hold, posted and reversed.
func (c *Client) GetTransaction(ctx context.Context, id string, consistency ...*Consistency) (*ledgerv1.GetTransactionResponse, error) {
	request := &ledgerv1.GetTransactionRequest{Id: id, Consistency: lastOf(consistency)}
	p := plan{method: ledgerv1.Ledger_GetTransaction_FullMethodName, batched: true}
	return call[ledgerv1.GetTransactionResponse](ctx, c, p, request)
}

// LabelTransfer sets and deletes labels of a transfer. The change takes effect at most once.
func (c *Client) LabelTransfer(ctx context.Context, request *ledgerv1.LabelTransferRequest) (*ledgerv1.TransferView, error) {
	p := plan{method: ledgerv1.Ledger_LabelTransfer_FullMethodName, kind: keyed}
	response, err := call[ledgerv1.GetTransferResponse](ctx, c, p, request)
	return response.GetTransfer(), err
}

// LabelTransaction is like [Client.LabelTransfer], for all transfers of a transaction at once.
func (c *Client) LabelTransaction(ctx context.Context, request *ledgerv1.LabelTransferRequest) (*ledgerv1.GetTransactionResponse, error) {
	p := plan{method: ledgerv1.Ledger_LabelTransaction_FullMethodName, kind: keyed}
	return call[ledgerv1.GetTransactionResponse](ctx, c, p, request)
}

// Holds yields the open holds of an account, oldest first. An error is the last item.
func (c *Client) Holds(ctx context.Context, request *ledgerv1.ListHoldsRequest) iter.Seq2[*ledgerv1.TransferView, error] {
	return pages(request, func(token string) ([]*ledgerv1.TransferView, string, error) {
		next := proto.CloneOf(request)
		next.PageToken = token
		page, err := call[ledgerv1.ListHoldsResponse](ctx, c, plan{method: ledgerv1.Ledger_ListHolds_FullMethodName}, next)
		return page.GetTransfers(), page.GetNextPageToken(), err
	})
}

// BalanceAt returns a past balance from a node that has a projection.
func (c *Client) BalanceAt(ctx context.Context, account string, at *ledgerv1.PointInTime, consistency ...*Consistency) (*ledgerv1.Balance, error) {
	p := plan{method: ledgerv1.Ledger_GetBalance_FullMethodName, batched: true}
	request := &ledgerv1.GetBalanceRequest{Account: account, At: at, Consistency: lastOf(consistency)}
	response, err := call[ledgerv1.GetBalanceResponse](ctx, c, p, request)
	return response.GetBalance(), err
}

// TransfersPage returns one page of past transfers, with the opening and closing balances of a statement.
func (c *Client) TransfersPage(ctx context.Context, request *ledgerv1.ListTransfersRequest) (*ledgerv1.ListTransfersResponse, error) {
	return call[ledgerv1.ListTransfersResponse](ctx, c, plan{method: ledgerv1.Ledger_ListTransfers_FullMethodName}, request)
}

// Transfers yields the matching transfers of all pages. An error is the last item.
func (c *Client) Transfers(ctx context.Context, request *ledgerv1.ListTransfersRequest) iter.Seq2[*ledgerv1.ListedTransfer, error] {
	return c.listTransfers(ctx, ledgerv1.Ledger_ListTransfers_FullMethodName, request)
}

// TransfersWithSubaccountsPage is like [Client.TransfersPage], for the request's account and the accounts below it.
func (c *Client) TransfersWithSubaccountsPage(ctx context.Context, request *ledgerv1.ListTransfersRequest) (*ledgerv1.ListTransfersResponse, error) {
	p := plan{method: ledgerv1.Ledger_ListTransfersWithSubaccounts_FullMethodName}
	return call[ledgerv1.ListTransfersResponse](ctx, c, p, request)
}

// TransfersWithSubaccounts is like [Client.Transfers], for the request's account and the accounts below it. The requests
// for statements, totals and holds have the field ParentAccount for that purpose.
func (c *Client) TransfersWithSubaccounts(ctx context.Context, request *ledgerv1.ListTransfersRequest) iter.Seq2[*ledgerv1.ListedTransfer, error] {
	return c.listTransfers(ctx, ledgerv1.Ledger_ListTransfersWithSubaccounts_FullMethodName, request)
}

func (c *Client) listTransfers(ctx context.Context, method string, request *ledgerv1.ListTransfersRequest) iter.Seq2[*ledgerv1.ListedTransfer, error] {
	return pages(request, func(token string) ([]*ledgerv1.ListedTransfer, string, error) {
		next := proto.CloneOf(request)
		next.PageToken = token
		page, err := call[ledgerv1.ListTransfersResponse](ctx, c, plan{method: method}, next)
		return page.GetTransfers(), page.GetNextPageToken(), err
	})
}

// A pagedRequest asks for one page of a list.
type pagedRequest interface {
	proto.Message
	GetPageToken() string
}

// pages continues until there is no token, because a page may be empty although more follow.
func pages[T any](request pagedRequest, fetch func(token string) ([]*T, string, error)) iter.Seq2[*T, error] {
	return func(yield func(*T, error) bool) {
		if err := refuseEmptyLists(request); err != nil {
			yield(nil, err)
			return
		}
		for token := request.GetPageToken(); ; {
			items, next, err := fetch(token)
			if err != nil {
				yield(nil, err)
				return
			}
			for _, item := range items {
				if !yield(item, nil) {
					return
				}
			}
			if token = next; token == "" {
				return
			}
		}
	}
}
