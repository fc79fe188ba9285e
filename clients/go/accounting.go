package ledger

import (
	"context"
	"errors"
	"io"
	"iter"

	"google.golang.org/protobuf/proto"

	"ledger-node/clients/go/ledgerv1"
)

// Totals sums the balances of the accounts that match a pattern, such as "wallets:*". It needs a projection.
func (c *Client) Totals(ctx context.Context, request *ledgerv1.GetTotalsRequest) (*ledgerv1.GetTotalsResponse, error) {
	return call[ledgerv1.GetTotalsResponse](ctx, c, plan{method: ledgerv1.Accounting_GetTotals_FullMethodName}, request)
}

// Sums adds up the transfers of the accounts that match a pattern, by label, day and month. It needs a projection.
func (c *Client) Sums(ctx context.Context, request *ledgerv1.GetSumsRequest) (*ledgerv1.GetSumsResponse, error) {
	return call[ledgerv1.GetSumsResponse](ctx, c, plan{method: ledgerv1.Accounting_GetSums_FullMethodName}, request)
}

// StatementPage returns one page of an account's statement, with its opening and closing balances. It needs a projection.
func (c *Client) StatementPage(ctx context.Context, request *ledgerv1.GetStatementRequest) (*ledgerv1.GetStatementResponse, error) {
	return call[ledgerv1.GetStatementResponse](ctx, c, plan{method: ledgerv1.Accounting_GetStatement_FullMethodName}, request)
}

// Statement yields the rows of all pages. With the group "transaction", each is a whole transaction. An error is the last item.
func (c *Client) Statement(ctx context.Context, request *ledgerv1.GetStatementRequest) iter.Seq2[*ledgerv1.StatementRow, error] {
	return pages(request, func(token string) ([]*ledgerv1.StatementRow, string, error) {
		next := proto.CloneOf(request)
		next.PageToken = token
		page, err := c.StatementPage(ctx, next)
		return page.GetRows(), page.GetNextPageToken(), err
	})
}

// DailyBalances yields the closing balance of each day, for an account or a pattern. An error is the last item.
func (c *Client) DailyBalances(ctx context.Context, request *ledgerv1.GetDailyBalancesRequest) iter.Seq2[*ledgerv1.DailyBalance, error] {
	return pages(request, func(token string) ([]*ledgerv1.DailyBalance, string, error) {
		next := proto.CloneOf(request)
		next.PageToken = token
		p := plan{method: ledgerv1.Accounting_GetDailyBalances_FullMethodName}
		page, err := call[ledgerv1.GetDailyBalancesResponse](ctx, c, p, next)
		return page.GetDays(), page.GetNextPageToken(), err
	})
}

// Report returns a trial balance, a balance sheet or an income statement. For a report in a base currency, set Conversion
// instead of Ledger. It needs a projection. A report whose profit would be wrong fails with [ReasonBooksIncomplete], unless
// Accept has the causes.
func (c *Client) Report(ctx context.Context, request *ledgerv1.GetReportRequest) (*ledgerv1.GetReportResponse, error) {
	if request.GetConversion() != nil && request.Ledger != "" {
		return nil, invalidArgument("Set Ledger or Conversion, but not both.")
	}
	return call[ledgerv1.GetReportResponse](ctx, c, plan{method: ledgerv1.Accounting_GetReport_FullMethodName}, request)
}

// TrialBalanceCSV writes a trial balance of any size as CSV. The file is complete only if the error is nil, and its last
// row is then called "(end of N rows)". It needs a projection, and only the context limits its time.
func (c *Client) TrialBalanceCSV(ctx context.Context, request *ledgerv1.ExportTrialBalanceRequest, out io.Writer) error {
	if err := refuseEmptyLists(request); err != nil {
		return err
	}
	open := func(ctx context.Context, l *link) (ledgerv1.Accounting_ExportTrialBalanceClient, error) {
		return ledgerv1.NewAccountingClient(l).ExportTrialBalance(ctx, request)
	}
	return receiveAll(ctx, c, read, open, func(chunk *ledgerv1.CsvChunk) error {
		_, err := out.Write(chunk.Data)
		return err
	})
}

// Journal writes the transfers of a ledger for hledger or Beancount. The text is complete only if the error is nil.
// It needs a projection, and only the context limits its time.
func (c *Client) Journal(ctx context.Context, request *ledgerv1.ExportJournalRequest, out io.Writer) error {
	open := func(ctx context.Context, l *link) (ledgerv1.Accounting_ExportJournalClient, error) {
		return ledgerv1.NewAccountingClient(l).ExportJournal(ctx, request)
	}
	return receiveAll(ctx, c, read, open, func(chunk *ledgerv1.JournalChunk) error {
		_, err := out.Write(chunk.Data)
		return err
	})
}

// Reconcile matches a bank statement to the transfers of an account, and returns all parts of the response as one.
// It needs a projection, and only the context limits its time. If some lines cannot be stored, the others still are. The
// response then comes with an error that joins the refusals, each with its line number as the index.
func (c *Client) Reconcile(ctx context.Context, request *ledgerv1.ReconcileRequest) (*ledgerv1.ReconcileResponse, error) {
	decides := len(request.Confirm)+len(request.Match)+len(request.Unmatch)+len(request.BookLines) > 0
	kind, whole := read, new(ledgerv1.ReconcileResponse)
	if decides || request.Apply {
		kind = idempotent
	}
	open := func(ctx context.Context, l *link) (ledgerv1.Accounting_ReconcileClient, error) {
		return ledgerv1.NewAccountingClient(l).Reconcile(ctx, request)
	}
	err := receiveAll(ctx, c, kind, open, func(part *ledgerv1.ReconcileResponse) error {
		proto.Merge(whole, part)
		return nil
	})
	if err != nil {
		return nil, err
	}
	c.seen.observe(whole.Position.GetToken())
	refusals := make([]error, len(whole.Refused))
	for i, line := range whole.Refused {
		refusals[i] = &Refusal{Result: Result(line.Result), Message: line.Message, ID: request.Account, Index: int(line.Line)}
	}
	return whole, errors.Join(refusals...)
}
