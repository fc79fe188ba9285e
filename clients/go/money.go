package ledger

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"ledger-node/clients/go/ledgerv1"
)

// Transfer is a payment, or with Kind or Reverses, a hold, post, void, adjustment or reversal. A post or a
// reversal needs an Amount, which may be [All].
type Transfer = ledgerv1.Transfer

// All is the Amount of a post or a reversal of the whole original amount, or of a send of all that is available.
const All = "all"

// Receipt describes a transfer or transaction that the ledger has accepted.
type Receipt struct {
	ID string
	// Replayed is true if an earlier request or attempt with this id moved the money.
	Replayed bool
	Offset   int64
	Time     time.Time
	// Token lets another program read this write; see [AtLeast].
	Token string
	Legs  []Leg
	// Balances has the balances that would result from a dry run. With ReturnBalances, it has Posted and Available as of
	// this write, for the accounts that the caller may read, and Spendable for a source with Grants.
	Balances []*ledgerv1.Balance
}

// Leg is one transfer of a receipt. The accounts are empty if a [Transfer] did not name them.
type Leg struct {
	ID, DebitAccount, CreditAccount string
	AmountMoved, AmountHeld         string
}

// Transfer makes one transfer. If it has no id, the client generates one, which all attempts share.
func (c *Client) Transfer(ctx context.Context, transfer *Transfer) (*Receipt, error) {
	if transfer.Id == "" {
		transfer = proto.CloneOf(transfer)
		transfer.Id = c.nodes.placement().newID(transfer)
	}
	return c.createTransfers(ctx, transfer.Id, []*Transfer{transfer})
}

// Transaction makes all of the transfers or none. An empty id is generated. Transfers without an id derive theirs from
// the transaction's, so that is the only one to store. Force applies to one transfer, and ReturnBalances to all.
func (c *Client) Transaction(ctx context.Context, id string, transfers ...*Transfer) (*Receipt, error) {
	placement := c.nodes.placement()
	partition := placement.partitionOf(&ledgerv1.CreateTransfersRequest{Transfers: transfers})
	if id == "" {
		id = inPartition(NewID(), partition)
	}
	if !placement.GetPlacesIds() {
		partition = noPartition
	}
	derive := idDeriver(id)
	members := make([]*Transfer, len(transfers))
	for i, transfer := range transfers {
		members[i] = proto.CloneOf(transfer)
		members[i].Group = id
		if transfer.Id == "" {
			members[i].Id = inPartition(derive(i), partition)
		}
	}
	return c.createTransfers(ctx, id, members)
}

// Send moves an amount from several sources to several destinations, all or nothing. An empty id is generated.
func (c *Client) Send(ctx context.Context, request *ledgerv1.SendRequest) (*Receipt, error) {
	if request.Id == "" {
		request = proto.CloneOf(request)
		request.Id = c.nodes.placement().newID(request)
	}
	return c.transact(ctx, plan{ledgerv1.Ledger_Send_FullMethodName, idempotent, true, request.Id}, request)
}

// PostTransaction posts the holds of a transaction, in full or in part.
func (c *Client) PostTransaction(ctx context.Context, request *ledgerv1.FollowUpRequest) (*Receipt, error) {
	return c.followUp(ctx, ledgerv1.Ledger_PostTransaction_FullMethodName, request)
}

// VoidTransaction releases the holds of a transaction, in full or in part.
func (c *Client) VoidTransaction(ctx context.Context, request *ledgerv1.FollowUpRequest) (*Receipt, error) {
	return c.followUp(ctx, ledgerv1.Ledger_VoidTransaction_FullMethodName, request)
}

// ReverseTransaction refunds a transaction, in full or in part.
func (c *Client) ReverseTransaction(ctx context.Context, request *ledgerv1.FollowUpRequest) (*Receipt, error) {
	return c.followUp(ctx, ledgerv1.Ledger_ReverseTransaction_FullMethodName, request)
}

func (c *Client) followUp(ctx context.Context, method string, request *ledgerv1.FollowUpRequest) (*Receipt, error) {
	if request.Id == "" {
		request = proto.CloneOf(request)
		request.Id = c.nodes.placement().newID(request)
	}
	return c.transact(ctx, plan{method, idempotent, true, request.Id}, request)
}

func (c *Client) createTransfers(ctx context.Context, id string, transfers []*Transfer) (*Receipt, error) {
	for i, transfer := range transfers {
		if transfer.Kind != ledgerv1.TransferKind_POST && transfer.Reverses == "" {
			continue
		}
		// On the wire, an empty amount means everything, which a variable that was never set must not ask for.
		switch transfer.Amount {
		case "":
			return nil, invalidArgument("A post or a reversal needs an Amount. Write ledger.All for the whole original amount.")
		case All:
			transfers[i] = proto.CloneOf(transfer)
			transfers[i].Amount = ""
		}
	}
	p := plan{ledgerv1.Ledger_CreateTransfers_FullMethodName, idempotent, true, id}
	response, err := call[ledgerv1.CreateTransfersResponse](ctx, c, p, &ledgerv1.CreateTransfersRequest{Transfers: transfers})
	if err != nil {
		return nil, err
	}
	legs := make([]Leg, len(response.Results))
	var balances []*ledgerv1.Balance
	for i, result := range response.Results {
		balances = result.Balances // The last transfer has those of the whole transaction.
		t := transfers[i]
		legs[i] = Leg{cmp.Or(result.GetStoredId(), t.Id), t.DebitAccount, t.CreditAccount, result.AmountMoved, result.AmountHeld}
	}
	failed := 0
	if len(response.Groups) > 0 {
		failed = max(int(response.Groups[0].Failed), 0)
	}
	item := paymentResult(response)
	if err := refusalOf(item, id, failed); err != nil {
		return nil, err
	}
	return newReceipt(id, item, response.Position, legs, balances), nil
}

func (c *Client) transact(ctx context.Context, p plan, request proto.Message) (*Receipt, error) {
	response, err := call[ledgerv1.TransactionResponse](ctx, c, p, request)
	if err != nil {
		return nil, err
	}
	if err := refusalOf(response.Result, p.id, 0); err != nil {
		return nil, err
	}
	return receiptOf(p.id, response), nil
}

func receiptOf(id string, response *ledgerv1.TransactionResponse) *Receipt {
	legs := make([]Leg, len(response.Transfers))
	for i, t := range response.Transfers {
		legs[i] = Leg{t.Id, t.DebitAccount, t.CreditAccount, t.Result.GetAmountMoved(), t.Result.GetAmountHeld()}
	}
	return newReceipt(id, response.Result, response.Position, legs, response.Balances)
}

func newReceipt(id string, item *ledgerv1.ItemResult, position *ledgerv1.ReadPosition, legs []Leg, balances []*ledgerv1.Balance) *Receipt {
	return &Receipt{id, item.Replayed, item.Offset, time.UnixMicro(int64(item.Timestamp)), position.GetToken(), legs, balances}
}

// paymentResult returns the overall result in the response to one transfer or transaction.
func paymentResult(response proto.Message) *ledgerv1.ItemResult {
	switch r := response.(type) {
	case *ledgerv1.TransactionResponse:
		return r.Result
	case *ledgerv1.SettleResponse:
		return r.Result
	case *ledgerv1.CreateTransfersResponse:
		if len(r.Groups) > 0 {
			return r.Groups[0].Result
		}
		if len(r.Results) > 0 {
			return r.Results[0].Result
		}
	}
	return nil
}
