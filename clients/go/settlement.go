package ledger

import (
	"context"

	"ledger-node/clients/go/ledgerv1"
)

// SettleRequest is the argument of [Client.Settle].
type SettleRequest struct {
	// Reservation is the id of a hold, or of a send or transaction that has placed holds.
	Reservation string
	// Cost is the amount to charge, in addition to any part that you have captured. It may be zero, or more than is reserved.
	Cost string
	// From and To say who pays and who gets what the reservation does not cover. Both are required unless the
	// reservation is a single hold. Give the destinations shares: Amount, Max and UpTo are refused where they could not
	// apply to the whole cost.
	From []*ledgerv1.SendSource
	To   []*ledgerv1.SendDestination

	// The other fields apply to each transfer that the settlement makes.
	Code           uint32
	UserData       uint64
	Metadata       []byte
	EffectiveTime  uint64
	Labels         []*ledgerv1.Label
	ReturnBalances bool
}

// Settlement describes how a cost was charged.
type Settlement struct {
	// Posted was taken from the reservation, and Sent was charged with force.
	Posted, Sent string
	// Replayed is true if earlier calls or attempts have done everything.
	Replayed bool
	// Receipts has the settlement's transaction. There are two if a client of 0.7.0 began it and charged the rest separately.
	Receipts []*Receipt
}

// Settle charges the cost of a job for which a hold or a pending send has reserved money, and releases what is left. What
// the reservation does not cover, or all of the cost after its expiry, is charged with force in the same transaction.
//
// The cost is charged once, even if the call is repeated or made by several programs at once. A repeat with another cost
// is refused. After an [*Error], repeat the call with the same request.
func (c *Client) Settle(ctx context.Context, request SettleRequest) (*Settlement, error) {
	p := plan{ledgerv1.Ledger_Settle_FullMethodName, idempotent, false, request.Reservation}
	response, err := call[ledgerv1.SettleResponse](ctx, c, p, &ledgerv1.SettleRequest{
		Reservation: request.Reservation, Cost: request.Cost, From: request.From, To: request.To,
		Code: request.Code, UserData: request.UserData, Metadata: request.Metadata, EffectiveTime: request.EffectiveTime,
		Labels: request.Labels, ReturnBalances: request.ReturnBalances,
	})
	if err != nil {
		return nil, err
	}
	if err := refusalOf(response.Result, p.id, max(len(response.Transactions)-1, 0)); err != nil {
		return nil, err
	}
	settlement := &Settlement{Posted: response.Posted, Sent: response.Sent, Replayed: response.Result.Replayed}
	for _, transaction := range response.Transactions {
		settlement.Receipts = append(settlement.Receipts, receiptOf(transaction.Id, transaction))
	}
	return settlement, nil
}
