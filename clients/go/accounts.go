package ledger

import (
	"context"
	"errors"
	"iter"

	"google.golang.org/protobuf/proto"

	"ledger-node/clients/go/ledgerv1"
)

// CreateLedger creates a ledger. It also succeeds if an identical one exists.
func (c *Client) CreateLedger(ctx context.Context, spec *ledgerv1.LedgerSpec) error {
	p := plan{method: ledgerv1.Ledger_CreateLedgers_FullMethodName, kind: idempotent}
	request := &ledgerv1.CreateLedgersRequest{Ledgers: []*ledgerv1.LedgerSpec{spec}}
	response, err := call[ledgerv1.CreateLedgersResponse](ctx, c, p, request)
	if err != nil {
		return err
	}
	return refusalOf(response.Results[0], spec.Code, 0)
}

// OpenAccounts opens each account unless an identical one exists. If some are refused, the others are still opened,
// and the error joins the refusals.
func (c *Client) OpenAccounts(ctx context.Context, accounts ...*ledgerv1.AccountSpec) error {
	p := plan{method: ledgerv1.Ledger_OpenAccounts_FullMethodName, kind: idempotent}
	response, err := call[ledgerv1.OpenAccountsResponse](ctx, c, p, &ledgerv1.OpenAccountsRequest{Accounts: accounts})
	if err != nil {
		return err
	}
	refusals := make([]error, len(accounts))
	for i, opened := range response.Results {
		refusals[i] = refusalOf(opened.Result, accounts[i].GetName(), i)
	}
	return errors.Join(refusals...)
}

// UpdateAccount closes, reopens or freezes an account, or changes its limits or labels. The change takes effect at most
// once, even if the client retries it.
func (c *Client) UpdateAccount(ctx context.Context, update *ledgerv1.AccountUpdate) error {
	p := plan{method: ledgerv1.Ledger_UpdateAccounts_FullMethodName, kind: keyed}
	request := &ledgerv1.UpdateAccountsRequest{Accounts: []*ledgerv1.AccountUpdate{update}}
	response, err := call[ledgerv1.UpdateAccountsResponse](ctx, c, p, request)
	if err != nil {
		return err
	}
	return refusalOf(response.Results[0], update.Account, 0)
}

// Account returns an account with its balance.
func (c *Client) Account(ctx context.Context, name string, consistency ...*Consistency) (*ledgerv1.GetAccountResponse, error) {
	p := plan{method: ledgerv1.Ledger_GetAccount_FullMethodName, batched: true}
	return call[ledgerv1.GetAccountResponse](ctx, c, p, &ledgerv1.GetAccountRequest{Name: name, Consistency: lastOf(consistency)})
}

// Balance returns the current balance of an account.
func (c *Client) Balance(ctx context.Context, account string, consistency ...*Consistency) (*ledgerv1.Balance, error) {
	return c.BalanceAt(ctx, account, nil, consistency...)
}

// BalanceWithGrants returns the current balance of an account with Spendable, which includes its unexpired grants. It
// lists those in the order in which a send spends them.
func (c *Client) BalanceWithGrants(ctx context.Context, account string, consistency ...*Consistency) (*ledgerv1.GetBalanceResponse, error) {
	p := plan{method: ledgerv1.Ledger_GetBalance_FullMethodName, batched: true}
	request := &ledgerv1.GetBalanceRequest{Account: account, Grants: new(true), Consistency: lastOf(consistency)}
	return call[ledgerv1.GetBalanceResponse](ctx, c, p, request)
}

// Balances returns several balances from one state. The Ledger of an unknown account is empty.
func (c *Client) Balances(ctx context.Context, accounts []string, consistency ...*Consistency) ([]*ledgerv1.Balance, error) {
	p := plan{method: ledgerv1.Ledger_GetBalances_FullMethodName, batched: true}
	request := &ledgerv1.GetBalancesRequest{Accounts: accounts, Consistency: lastOf(consistency)}
	response, err := call[ledgerv1.GetBalancesResponse](ctx, c, p, request)
	return response.GetBalances(), err
}

// Accounts yields the matching accounts of all pages. An error is the last item.
func (c *Client) Accounts(ctx context.Context, request *ledgerv1.ListAccountsRequest) iter.Seq2[*ledgerv1.GetAccountResponse, error] {
	return pages(request, func(token string) ([]*ledgerv1.GetAccountResponse, string, error) {
		next := proto.CloneOf(request)
		next.PageToken = token
		page, err := call[ledgerv1.ListAccountsResponse](ctx, c, plan{method: ledgerv1.Ledger_ListAccounts_FullMethodName}, next)
		return page.GetAccounts(), page.GetNextPageToken(), err
	})
}
