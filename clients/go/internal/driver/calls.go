package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	ledger "ledger-node/clients/go"
	"ledger-node/clients/go/ledgerv1"
	"ledger-node/clients/go/logv1"
)

var errHandler = errors.New("the handler failed")

func (r request) write(ctx context.Context, c *ledger.Client) (object, error) {
	switch r.Call {
	case "createLedger":
		return nil, c.CreateLedger(ctx, &ledgerv1.LedgerSpec{Code: r.Ledger, Scale: 2})
	case "open":
		var specs []*ledgerv1.AccountSpec
		for _, name := range r.Accounts {
			specs = append(specs, &ledgerv1.AccountSpec{Name: name, Ledger: r.Ledger, NoMinBalance: r.Unlimited, SpendingLimits: r.spendingLimits()})
		}
		return nil, c.OpenAccounts(ctx, specs...)
	case "openGrant":
		terms := &ledgerv1.GrantTerms{Of: r.Of, ExpiresAt: r.ExpiresAt, Priority: r.Priority}
		return nil, c.OpenAccounts(ctx, &ledgerv1.AccountSpec{Name: r.Account, Ledger: r.Ledger, Grant: terms})
	case "closeAccount":
		return nil, c.UpdateAccount(ctx, &ledgerv1.AccountUpdate{Account: r.Account, Closed: new(true)})
	case "update":
		return nil, c.UpdateAccount(ctx, &ledgerv1.AccountUpdate{Account: r.Account, Frozen: r.Frozen, Locked: r.Locked, SpendingLimits: r.spendingLimits()})
	case "transfer":
		transfer := &ledger.Transfer{Id: r.ID, DebitAccount: r.From, CreditAccount: r.To, Amount: r.Amount, Labels: r.labels()}
		transfer.Force, transfer.ReturnBalances = r.Force, r.ReturnBalances
		if r.Floor != nil {
			transfer.Conditions = []*ledgerv1.Condition{{Account: r.From, PostedLessHoldsGte: r.Floor}}
		}
		if r.Pending {
			transfer.Kind = ledgerv1.TransferKind_PENDING
		}
		return paid(c.Transfer(ctx, transfer))
	case "post":
		return paid(c.Transfer(ctx, &ledger.Transfer{Id: r.ID, Kind: ledgerv1.TransferKind_POST, PendingId: r.Of, Amount: cmp.Or(r.Amount, ledger.All), Force: r.Force,
			DebitAccount: r.From, CreditAccount: r.To}))
	case "adjust":
		return paid(c.Transfer(ctx, &ledger.Transfer{Kind: ledgerv1.TransferKind_ADJUST, PendingId: r.Of, Amount: r.Amount}))
	case "void":
		return paid(c.Transfer(ctx, &ledger.Transfer{Kind: ledgerv1.TransferKind_VOID, PendingId: r.Of}))
	case "reverse":
		return paid(c.Transfer(ctx, &ledger.Transfer{Reverses: r.Of, Amount: cmp.Or(r.Amount, ledger.All)}))
	case "transaction":
		return paid(c.Transaction(ctx, r.ID,
			&ledger.Transfer{DebitAccount: r.From, CreditAccount: r.To, Amount: r.Amount, Force: r.Force, ReturnBalances: r.ReturnBalances},
			&ledger.Transfer{DebitAccount: r.From, CreditAccount: r.Fee, Amount: "1", Force: r.Force}))
	case "send":
		return paid(c.Send(ctx, &ledgerv1.SendRequest{Id: r.ID, Amount: r.Amount, From: r.sources(), To: r.shares(), Pending: r.Pending,
			Force: r.Force, ReturnBalances: r.ReturnBalances}))
	case "postTransaction":
		return paid(c.PostTransaction(ctx, r.followUp()))
	case "voidTransaction":
		return paid(c.VoidTransaction(ctx, r.followUp()))
	case "reverseTransaction":
		return paid(c.ReverseTransaction(ctx, r.followUp()))
	case "settle":
		return r.settle(ctx, c)
	case "label":
		_, err := c.LabelTransfer(ctx, &ledgerv1.LabelTransferRequest{Id: r.ID, Labels: r.labels()})
		return nil, err
	case "labelTransaction":
		transaction, err := c.LabelTransaction(ctx, &ledgerv1.LabelTransferRequest{Id: r.ID, Labels: r.labels()})
		labels := object{}
		for _, label := range transaction.GetLabels() {
			labels[label.Key] = label.Value
		}
		return object{"labels": labels}, err
	case "createStream":
		stream, err := c.CreateStream(ctx, &logv1.CreateStreamRequest{Name: r.Stream, Partitions: r.Partitions, RetentionMs: r.RetentionMs})
		return object{"retentionMs": stream.GetRetentionMs()}, err
	case "setRetention":
		stream, err := c.SetRetention(ctx, &logv1.SetStreamRetentionRequest{Name: r.Stream, RetentionMs: r.RetentionMs})
		return object{"retentionMs": stream.GetRetentionMs()}, err
	case "produce":
		record := &logv1.Record{Value: []byte(r.Value), Key: []byte(r.Value)}
		place, err := c.Produce(ctx, &logv1.ProduceRequest{Stream: r.Stream, Record: record, IdempotencyKey: r.ID})
		return object{"replayed": place.GetReplayed()}, err
	}
	return r.read(ctx, c)
}

func (r request) shares() []*ledgerv1.SendDestination {
	return []*ledgerv1.SendDestination{{Account: r.To, Share: new("90%"), Max: r.Max, UpTo: r.UpTo}, {Account: r.Fee, Share: new("remaining")}}
}

func (r request) settle(ctx context.Context, c *ledger.Client) (object, error) {
	request := ledger.SettleRequest{Reservation: r.Of, Cost: r.Amount, Labels: r.labels()}
	if r.From != "" {
		request.From, request.To = r.sources(), []*ledgerv1.SendDestination{{Account: r.To}}
	}
	if r.Fee != "" {
		request.To = r.shares()
	}
	settlement, err := c.Settle(ctx, request)
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, receipt := range settlement.Receipts {
		ids = append(ids, receipt.ID)
	}
	return object{"posted": settlement.Posted, "sent": settlement.Sent, "replayed": settlement.Replayed, "ids": ids}, nil
}

func (r request) read(ctx context.Context, c *ledger.Client) (object, error) {
	switch r.Call {
	case "balance":
		var consistency *ledger.Consistency
		if r.OwnWrites {
			consistency = ledger.AtLeast(c.ConsistencyToken())
		}
		balance, err := c.Balance(ctx, r.Account, consistency)
		return object{"posted": balance.GetPosted()}, err
	case "grants":
		found, err := c.BalanceWithGrants(ctx, r.Account)
		grants := [][]any{}
		for _, g := range found.GetGrants() {
			grants = append(grants, []any{g.Account, g.ExpiresAt, g.Priority, g.Posted, g.Spendable})
		}
		return object{"spendable": found.GetBalance().GetSpendable(), "grants": grants}, err
	case "balances":
		balances, err := c.Balances(ctx, r.Accounts)
		var posted []string
		for _, balance := range balances {
			posted = append(posted, balance.Posted)
		}
		return object{"posted": posted}, err
	case "account":
		found, err := c.Account(ctx, r.Account)
		account, left := found.GetAccount(), []string{}
		for _, limit := range account.GetSpendingLimits().GetLimits() {
			left = append(left, fmt.Sprint(limit.GetAmountLeft(), " ", limit.GetCountLeft(), " ", limit.TimeZone))
		}
		answer := object{"closed": account.GetClosed(), "frozen": account.GetFrozen(), "left": left, "freezeLocked": account.GetFreezeLocked()}
		if g := account.GetGrant(); g != nil {
			answer["grant"] = []any{g.Of, g.ExpiresAt, g.GetPriority(), account.GetGrantExpired()}
		}
		return answer, err
	case "getTransfer":
		transfer, err := c.GetTransfer(ctx, r.ID)
		return object{"amount": transfer.GetAmount(), "force": transfer.GetForce()}, err
	case "getTransaction":
		transaction, err := c.GetTransaction(ctx, r.ID)
		return object{"posted": transaction.GetTotals().GetPosted(), "netPosted": transaction.GetNetTotals().GetPosted()}, err
	case "accounts":
		accounts := c.Accounts(ctx, &ledgerv1.ListAccountsRequest{NamePrefix: optional(r.Prefix), Overdrawn: r.Overdrawn, Unswept: r.Unswept, PageSize: 2})
		return emit(r, accounts, func(a *ledgerv1.GetAccountResponse) string { return a.Account.Name })
	case "byBalance":
		filter := &ledgerv1.BalanceFilter{MinAvailable: r.Floor, Order: new("-available")}
		accounts := c.Accounts(ctx, &ledgerv1.ListAccountsRequest{Ledger: &r.Ledger, NamePrefix: optional(r.Prefix), ByBalance: filter, PageSize: 1})
		return emit(r, accounts, func(a *ledgerv1.GetAccountResponse) string {
			return a.Account.Name + " " + a.Funds.Posted + " " + a.Funds.Available
		})
	case "holds":
		holds := c.Holds(ctx, &ledgerv1.ListHoldsRequest{Account: r.Account, Side: ledgerv1.Side_SIDE_DEBIT, PageSize: 1})
		return emit(r, holds, (*ledgerv1.TransferView).GetId)
	case "statement":
		transfers := c.Transfers(ctx, &ledgerv1.ListTransfersRequest{Account: &r.Account, Labels: r.labels(), PageSize: 2})
		return emit(r, transfers, func(t *ledgerv1.ListedTransfer) string { return t.Entry.Change })
	case "watch":
		return emit(r, c.WatchBalances(ctx, r.Account), func(changed []*ledgerv1.Balance) string { return changed[0].Posted })
	case "consume":
		return emit(r, c.Consume(ctx, &logv1.ConsumeRequest{Stream: r.Stream}), textOf)
	case "join":
		first := &logv1.JoinConsumerRequest{Consumer: r.Consumer, Stream: r.Stream, Start: r.Start}
		return nil, c.Join(ctx, first, func(record ledger.Record) error {
			if r.FailAt != "" && textOf(record) == r.FailAt {
				return errHandler
			}
			time.Sleep(r.DelayMs * time.Millisecond)
			r.reply("item", textOf(record))
			return nil
		})
	}
	return r.events(ctx, c)
}

func (r request) events(ctx context.Context, c *ledger.Client) (object, error) {
	wanted := &ledgerv1.EventsRequest{Accounts: []string{r.Account}, Types: []string{"transaction.*"}}
	switch r.Call {
	case "listEvents":
		wanted.After, wanted.NewestFirst = r.After, r.NewestFirst
		page, err := c.ListEvents(ctx, wanted)
		types := []string{}
		for _, event := range page.GetEvents() {
			types = append(types, event.Type)
		}
		return object{"types": types, "next": page.GetNextCursor(), "hasMore": page.GetHasMore()}, err
	case "watchEvents":
		return emit(r, c.WatchEvents(ctx, wanted), eventText)
	case "joinEvents":
		filter := &logv1.RecordFilter{Accounts: wanted.Accounts, EventTypes: wanted.Types}
		return nil, c.JoinEvents(ctx, &logv1.JoinConsumerRequest{Consumer: r.Consumer, Filter: filter}, func(e *ledger.Event) error {
			r.reply("item", eventText(e))
			return nil
		})
	}
	return nil, fmt.Errorf("there is no call %q", r.Call)
}

func (r request) followUp() *ledgerv1.FollowUpRequest {
	followUp := &ledgerv1.FollowUpRequest{Transaction: r.Of, Id: r.ID, Share: r.Share, Divide: r.Divide, Force: r.Force, ReturnBalances: r.ReturnBalances}
	if r.Amount != "" {
		followUp.Amount = &r.Amount
	}
	if r.Ledger != "" {
		followUp.Ledger = &r.Ledger
	}
	return followUp
}

func (r request) sources() []*ledgerv1.SendSource {
	sources := []*ledgerv1.SendSource{{Account: r.From, Keep: r.Keep, Grants: r.Grants}}
	if r.Backup != nil {
		sources = append(sources, &ledgerv1.SendSource{Account: *r.Backup})
	}
	return sources
}

func eventText(e *ledger.Event) string {
	words := []string{e.Transaction.Id, e.Transaction.Requested.GetAmount()}
	if e.Transaction.Requested == nil {
		words[1] = e.Transaction.Transfers[0].AmountMoved
	}
	for _, balance := range e.Balances {
		words = append(words, balance.Posted)
	}
	slices.Sort(words[2:])
	return strings.Join(words, " ")
}

// optional returns nil for a field that the scenario has left out.
func optional(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

func (r request) labels() (labels []*ledgerv1.Label) {
	for key, value := range r.Labels {
		labels = append(labels, &ledgerv1.Label{Key: key, Value: value})
	}
	return labels
}

func (r request) spendingLimits() *ledgerv1.SpendingLimits {
	switch {
	case r.DailyLimit == nil:
		return nil
	case *r.DailyLimit == "none", *r.DailyLimit == "default":
		return &ledgerv1.SpendingLimits{FromChart: *r.DailyLimit == "default"}
	}
	limit := &ledgerv1.SpendingLimit{Amount: r.DailyLimit, Count: proto.Uint32(20), Per: "day", TimeZone: "Europe/Berlin"}
	return &ledgerv1.SpendingLimits{Limits: []*ledgerv1.SpendingLimit{limit}}
}

func textOf(record ledger.Record) string {
	decoded, err := record.LedgerRecord()
	if err != nil {
		panic(err)
	}
	if decoded == nil {
		return string(record.Value)
	}
	return decoded.GetOpenAccount().GetName()
}

func emit[T any](r request, items iter.Seq2[T, error], text func(T) string) (object, error) {
	for item, err := range items {
		if err != nil {
			return nil, err
		}
		r.reply("item", text(item))
	}
	return nil, nil
}

func paid(receipt *ledger.Receipt, err error) (object, error) {
	if err != nil {
		return nil, err
	}
	var moved []string
	for _, leg := range receipt.Legs {
		moved = append(moved, leg.AmountMoved)
	}
	balances := object{}
	for _, balance := range receipt.Balances {
		balances[balance.Account] = strings.TrimSpace(balance.Posted + " " + cmp.Or(balance.GetAvailable(), "unlimited") + " " + balance.GetSpendable())
	}
	return object{"replayed": receipt.Replayed, "moved": moved, "balances": balances}, nil
}
