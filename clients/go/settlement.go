package ledger

// The first request of a settlement ends the reservation. It is a post, a void or, after the expiry, a send of the whole
// cost. All three have the same transaction id, so the ledger accepts only one of them. That request has the cost as a
// label, so the ledger also refuses a repeat with another cost. A second request sends what the post did not cover. A
// send that found nothing to hold is settled like an expired one, and so is a reservation that partial captures have used
// up. The other clients make the same requests.
//
// The post is divided per_payee. Where an older division gives the same result, that one is used, so that the cluster
// needs no rules version 8. The choice does not depend on the cluster, so a repeat after an upgrade makes the same post.

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"ledger-node/clients/go/ledgerv1"
)

const (
	releasePoll     = 50 * time.Millisecond
	maxSendIDs      = 100
	maxAmountDigits = 38
)

var plainDecimal = regexp.MustCompile(`^([0-9]+)(?:\.([0-9]+))?$`)

// accountRefusals are the refusals of a forced send that burn its id, and whose cause the caller can remove.
var accountRefusals = []Result{ResultDebitAccountNotFound, ResultCreditAccountNotFound, ResultDebitAccountClosed, ResultCreditAccountClosed}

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

	// The other fields apply to each transaction that the settlement makes.
	Code           uint32
	UserData       uint64
	Metadata       []byte
	EffectiveTime  uint64
	Labels         []*ledgerv1.Label
	ReturnBalances bool
}

// Settlement describes how a cost was charged.
type Settlement struct {
	// Posted was taken from the reservation, and Sent was charged with a forced send.
	Posted, Sent string
	// Replayed is true if earlier calls or attempts have done everything.
	Replayed bool
	// Receipts has one or two transactions, whose ids you need for a refund.
	Receipts []*Receipt
}

// Settle charges the cost of a job for which a hold or a pending send has reserved money, and releases what is left. What
// the reservation does not cover, or all of the cost after its expiry, is charged with a forced send.
//
// The cost is charged once, even if the call is repeated or made by several programs at once. A repeat with another cost
// is refused. After an [*Error], repeat the call with the same request. A [*Refusal] with the Index 1 concerns the send of
// the rest, and the reservation stays posted.
func (c *Client) Settle(ctx context.Context, request SettleRequest) (*Settlement, error) {
	ctx, cancel := context.WithDeadline(ctx, c.deadline(ctx))
	defer cancel()
	s := &settler{client: c, SettleRequest: request}
	settlement, err := s.run(ctx)
	if refusal := (*Refusal)(nil); errors.As(err, &refusal) && strings.HasPrefix(string(refusal.Result), "exists_with_different_") {
		refusal.Message = fmt.Sprintf("An earlier call to settle %s had another cost or other arguments. Only that call can be repeated.", request.Reservation)
	}
	var failure *Error
	if !errors.As(err, &failure) {
		return settlement, err
	}
	if errors.Is(failure, ReasonOutcomeUnknown) || s.hasPosted {
		unknown := newError(codes.Unavailable, ReasonOutcomeUnknown,
			"The reservation may be settled in part. Call Settle again with the same request: nothing is charged twice. A step failed with %s", failure.Error())
		unknown.cause, failure = failure.cause, unknown
	}
	failure.ID = request.Reservation
	return nil, failure
}

type reservation struct {
	id            string
	isTransaction bool
	// holds is empty if the reservation found nothing to hold.
	holds []*ledgerv1.TransferView
	// held is what the net payers still have on hold, in minor units.
	held       *big.Int
	hasExpired bool
}

// equivalentDivision returns an older division that equals per_payee for every amount, or an empty string.
func (r *reservation) equivalentDivision() string {
	payees := map[string]bool{}
	for _, hold := range r.holds {
		payees[hold.CreditAccount] = true
	}
	switch {
	case len(payees) == 1 || slices.ContainsFunc(r.holds, func(t *ledgerv1.TransferView) bool { return payees[t.DebitAccount] }):
		return "in_order"
	case len(payees) == len(r.holds):
		return "proportional"
	}
	return ""
}

type settler struct {
	SettleRequest
	client    *Client
	found     *reservation
	hasPosted bool

	// The ledger of the settlement, with one of its payers and one of its payees.
	ledger, payer, payee string
	scale                int
}

func (s *settler) run(ctx context.Context) (*Settlement, error) {
	cost, err := s.prepare(ctx)
	if err != nil {
		return nil, err
	}
	if len(s.found.holds) == 0 {
		whole, err := s.send(ctx, "settle", cost)
		if err != nil {
			return nil, err
		}
		return &Settlement{s.text(new(big.Int)), s.text(cost), whole.Replayed, []*Receipt{whole}}, nil
	}
	reserved, err := s.reserved(ctx)
	if err != nil {
		return nil, err
	}
	covered := reserved
	if cost.Cmp(reserved) < 0 {
		covered = cost
	}
	first, err := s.endReservation(ctx, covered, cost.Cmp(reserved) == 0)
	if err != nil {
		covered = new(big.Int)
		if first, err = s.sendIfTooLate(ctx, err, cost); err != nil {
			return nil, err
		}
	}
	rest := new(big.Int).Sub(cost, covered)
	settlement := &Settlement{s.text(covered), s.text(rest), first.Replayed, []*Receipt{first}}
	if covered.Sign() == 0 || rest.Sign() == 0 {
		return settlement, nil
	}
	s.hasPosted = true
	second, err := s.send(ctx, "settle-rest", rest)
	if err != nil {
		if refusal := (*Refusal)(nil); errors.As(err, &refusal) {
			refusal.Index = 1
		}
		return nil, err
	}
	settlement.Replayed, settlement.Receipts = first.Replayed && second.Replayed, []*Receipt{first, second}
	return settlement, nil
}

// prepare finds the reservation and returns the cost. It checks all that would otherwise fail only after the post.
func (s *settler) prepare(ctx context.Context) (*big.Int, error) {
	hasParties := len(s.From) > 0
	if hasParties != (len(s.To) > 0) {
		return nil, invalidArgument("Give both From and To, or neither for a single hold.")
	}
	if err := s.client.confirmRules(ctx, s.client.deadline(ctx), &ledgerv1.SendRequest{From: s.From, To: s.To}); err != nil {
		return nil, new(attempts).finalError(err, "")
	}
	// Transfers and transactions have separate ids. Only a transaction needs parties, so they decide the order.
	found, err := s.read(ctx, s.Reservation, hasParties)
	if status.Code(err) == codes.NotFound {
		found, err = s.read(ctx, s.Reservation, !hasParties)
	}
	if err != nil {
		return nil, err
	}
	if found.isTransaction && !hasParties {
		return nil, invalidArgument("The reservation %s is a send or a transaction. Give From and To.", s.Reservation)
	}
	s.found = found
	if err := s.findRoute(ctx); err != nil {
		return nil, err
	}
	cost := s.parseCost()
	if cost == nil {
		return nil, invalidArgument("The cost must be a plain decimal of up to %d digits and %d decimal places, not %q.", maxAmountDigits, s.scale, s.Cost)
	}
	if slices.ContainsFunc(s.Labels, func(l *ledgerv1.Label) bool { return l.GetKey() == "settles" || l.GetKey() == "settled_cost" }) {
		return nil, invalidArgument("The call itself sets the labels settles and settled_cost.")
	}
	s.Labels = slices.Concat(s.Labels, []*ledgerv1.Label{{Key: "settles", Value: found.id}, {Key: "settled_cost", Value: s.text(cost)}})
	return cost, s.checkBounds(cost)
}

// findRoute finds the ledger, a payer and a payee. Without a hold, only the parties can tell the ledger. Some may not exist
// yet, because the send can open them.
func (s *settler) findRoute(ctx context.Context) error {
	if len(s.found.holds) > 0 {
		first := s.found.holds[0]
		s.ledger, s.payer, s.payee, s.scale = first.Ledger, first.DebitAccount, first.CreditAccount, scaleOf(first.Hold.Amount)
		return nil
	}
	var names []string
	for _, from := range s.From {
		names = append(names, from.GetAccount())
	}
	for _, to := range s.To {
		names = append(names, to.GetAccount())
	}
	balances, err := s.client.Balances(ctx, names)
	if err != nil {
		return err
	}
	for _, balance := range balances {
		if balance.GetLedger() != "" {
			s.ledger, s.payer, s.payee, s.scale = balance.Ledger, names[0], names[len(s.From)], scaleOf(balance.Posted)
			return nil
		}
	}
	return invalidArgument("The reservation %s holds nothing, so one of the accounts in From and To must exist.", s.found.id)
}

// checkBounds refuses what could not apply to the whole cost. A post shrinks fixed amounts and bounds like shares, and the
// send of the rest would apply Amount and Max again.
func (s *settler) checkBounds(cost *big.Int) error {
	comparison := cost.Cmp(s.found.held)
	if s.found.held.Sign() == 0 || s.found.hasExpired || cost.Sign() == 0 || comparison == 0 {
		return nil
	}
	for _, to := range s.To {
		if to != nil && (to.Amount != nil || to.Max != nil || comparison < 0 && to.UpTo != nil) {
			return invalidArgument("The cost differs from what is on hold, so the Amount, Max or UpTo of %s cannot apply to the whole cost. "+
				"Nothing was charged. Void the reservation and send the cost, or give only shares.", to.Account)
		}
	}
	for _, from := range s.From {
		hasPaid := slices.ContainsFunc(s.found.holds, func(t *ledgerv1.TransferView) bool { return t.DebitAccount == from.GetAccount() })
		if comparison > 0 && hasPaid && from.Max != nil {
			return invalidArgument("The cost is above what is on hold, and %s would pay up to its Max a second time. "+
				"Nothing was charged. Leave out that source, or its Max.", from.Account)
		}
	}
	return nil
}

func (s *settler) read(ctx context.Context, id string, isTransaction bool) (*reservation, error) {
	found, held := &reservation{isTransaction: isTransaction}, "0"
	var transfers []*ledgerv1.TransferView
	if isTransaction {
		transaction, err := s.client.GetTransaction(ctx, id)
		if err != nil {
			return nil, err
		}
		found.id, held = transaction.Id, transaction.NetTotals.GetHeld()
		if transaction.Result == "ok" && len(transaction.Transfers) == 0 {
			found.held = new(big.Int)
			return found, nil
		}
		for _, member := range transaction.Transfers {
			transfers = append(transfers, member.Transfer)
		}
	} else {
		transfer, err := s.client.GetTransfer(ctx, id)
		if err != nil {
			return nil, err
		}
		found.id, transfers = transfer.GetId(), []*ledgerv1.TransferView{transfer}
		if hold := transfer.GetHold(); hold.GetStatus() == ledgerv1.HoldStatus_HOLD_PENDING {
			held = hold.GetAmount()
		}
	}
	holds := slices.DeleteFunc(transfers, func(t *ledgerv1.TransferView) bool { return t.GetHold() == nil })
	if len(holds) == 0 || held == "" {
		return nil, invalidArgument("%s is no reservation: it has placed no hold, or is in several ledgers.", id)
	}
	found.holds, found.held = holds, minorOf(held)
	found.hasExpired = slices.ContainsFunc(holds, func(t *ledgerv1.TransferView) bool {
		return t.Hold.Status == ledgerv1.HoldStatus_HOLD_EXPIRED
	})
	return found, nil
}

// reserved returns what is on hold, or what an earlier call has posted, so that a repeat makes the same requests.
func (s *settler) reserved(ctx context.Context) (*big.Int, error) {
	if s.found.held.Sign() > 0 {
		return s.found.held, nil
	}
	earlier, err := s.client.GetTransaction(ctx, s.id("settle"))
	if err != nil && status.Code(err) != codes.NotFound {
		return nil, err
	}
	// Without an earlier post, the ledger refuses any amount, and its result says how the reservation has ended.
	for _, text := range []string{earlier.GetNetTotals().GetPosted(), s.found.holds[0].Hold.Amount} {
		if amount := minorOf(text); amount.Sign() > 0 {
			return amount, nil
		}
	}
	return big.NewInt(1), nil
}

func (s *settler) endReservation(ctx context.Context, covered *big.Int, costIsReserved bool) (*Receipt, error) {
	if equivalent := s.found.equivalentDivision(); equivalent != "" {
		return s.postOrVoid(ctx, covered, equivalent)
	}
	if covered.Cmp(s.found.held) < 0 && !s.found.hasExpired {
		return s.postOrVoid(ctx, covered, "per_payee")
	}
	// This post takes everything or is refused, unless it repeats an earlier one. That may have taken only a part.
	receipt, err := s.postOrVoid(ctx, covered, "proportional")
	mayRepeatPart := s.found.held.Sign() == 0 && !s.found.hasExpired && costIsReserved
	if mayRepeatPart && errors.Is(err, ResultExistsWithDifferentTransfers) {
		return s.postOrVoid(ctx, covered, "per_payee")
	}
	return receipt, err
}

func (s *settler) postOrVoid(ctx context.Context, covered *big.Int, divide string) (*Receipt, error) {
	id := s.id("settle")
	if !s.found.isTransaction {
		// A single transfer could not share its id with a send.
		transfer := &Transfer{Id: id, Kind: ledgerv1.TransferKind_VOID, PendingId: s.found.id, Code: s.Code, UserData: s.UserData,
			Metadata: s.Metadata, EffectiveTime: s.EffectiveTime, Labels: s.Labels, ReturnBalances: s.ReturnBalances}
		if covered.Sign() > 0 {
			transfer.Kind, transfer.Amount = ledgerv1.TransferKind_POST, s.text(covered)
		}
		return s.client.Transaction(ctx, id, transfer)
	}
	request := &ledgerv1.FollowUpRequest{Id: id, Transaction: s.found.id, Code: s.Code, UserData: s.UserData,
		Metadata: s.Metadata, EffectiveTime: s.EffectiveTime, Labels: s.Labels, ReturnBalances: s.ReturnBalances}
	if covered.Sign() == 0 {
		return s.client.VoidTransaction(ctx, request)
	}
	request.Amount, request.Divide = proto.String(s.text(covered)), proto.String(divide)
	return s.client.PostTransaction(ctx, request)
}

// sendIfTooLate sends the whole cost if the reservation has expired or is used up, and otherwise returns the error of the
// post or void.
func (s *settler) sendIfTooLate(ctx context.Context, refusal error, cost *big.Int) (*Receipt, error) {
	// If it is too late for a post, the id may already belong to the send of an earlier call.
	isIDUsed := errors.Is(refusal, ResultExistsWithDifferentTransfers)
	hasEnded := errors.Is(refusal, ResultPendingTransferAlreadyPosted) || errors.Is(refusal, ResultPendingTransferAlreadyVoided)
	if !isIDUsed && !hasEnded && !errors.Is(refusal, ResultPendingTransferExpired) {
		return nil, refusal
	}
	// The ledger releases a hold a moment after its expiry. Until then, a send could not use the reserved money.
	for reads := 0; ; reads++ {
		now, err := s.read(ctx, s.found.id, s.found.isTransaction)
		switch {
		case err != nil:
			return nil, err
		// A void can find that the holds have ended although one has timed out, which a lookup shows only after its release.
		case (hasEnded && now.held.Sign() == 0 || isIDUsed) && !now.hasExpired:
			return s.sendIfUsedUp(ctx, refusal, now.holds, cost)
		case now.held.Sign() == 0:
			return s.send(ctx, "settle", cost)
		case reads == 0 && now.isTransaction:
			// Other holds of the transaction may expire much later. If there are none, the void is refused.
			_, err := s.client.VoidTransaction(ctx, &ledgerv1.FollowUpRequest{Id: s.id("settle-release"), Transaction: now.id})
			if err != nil && !errors.As(err, new(*Refusal)) {
				return nil, err
			}
		case !sleep(ctx, releasePoll):
			return nil, contextError(ctx.Err())
		}
	}
}

// sendIfUsedUp sends the whole cost if posts with keep_rest have used up the holds, so that none of them was meant as the last
// charge. A lookup does not show that flag, but a repeat of the post compares it first, and cannot move anything.
func (s *settler) sendIfUsedUp(ctx context.Context, refusal error, holds []*ledgerv1.TransferView, cost *big.Int) (*Receipt, error) {
	if isPosted, err := s.hasEndedWithPost(ctx, holds); err != nil {
		return nil, err
	} else if !isPosted {
		return nil, refusal
	}
	for _, transfer := range holds {
		hold := transfer.Hold
		if hold.Status != ledgerv1.HoldStatus_HOLD_POSTED {
			continue
		}
		_, err := s.client.Transfer(ctx, &Transfer{Id: hold.ResolvedBy, Kind: ledgerv1.TransferKind_POST, PendingId: transfer.Id,
			Amount: hold.Amount, KeepRest: true})
		if conflict := (*Refusal)(nil); errors.As(err, &conflict) {
			if conflict.Result == ResultExistsWithDifferentFlags || !strings.HasPrefix(string(conflict.Result), "exists_with_different_") {
				return nil, refusal
			}
		} else if err != nil {
			return nil, err
		}
	}
	return s.send(ctx, "settle", cost)
}

// hasEndedWithPost ignores a void that came before the last post, because it has only made the reservation smaller.
func (s *settler) hasEndedWithPost(ctx context.Context, holds []*ledgerv1.TransferView) (bool, error) {
	const posted, voided = ledgerv1.HoldStatus_HOLD_POSTED, ledgerv1.HoldStatus_HOLD_VOIDED
	count, last := map[ledgerv1.HoldStatus]int{}, map[ledgerv1.HoldStatus]uint64{}
	for _, transfer := range holds {
		count[transfer.Hold.Status]++
	}
	if count[posted] == 0 || count[voided] == 0 || count[posted]+count[voided] < len(holds) {
		return count[posted] == len(holds), nil
	}
	for _, transfer := range holds {
		ending, err := s.client.GetTransfer(ctx, transfer.Hold.ResolvedBy)
		if err != nil {
			return false, err
		}
		last[transfer.Hold.Status] = max(last[transfer.Hold.Status], ending.Timestamp)
	}
	return last[voided] < last[posted], nil
}

// send moves on to the next id if an earlier call has burnt one, which can then never pay. All callers try the ids in the
// same order and stop at the first that is not burnt, so only one of them can pay.
func (s *settler) send(ctx context.Context, part string, amount *big.Int) (*Receipt, error) {
	receipt, err := s.sendOnce(ctx, part, amount)
	for attempt := 2; attempt <= maxSendIDs; attempt++ {
		var refusal *Refusal
		if !errors.As(err, &refusal) || !refusal.Replayed || !slices.Contains(accountRefusals, refusal.Result) {
			break
		}
		receipt, err = s.sendOnce(ctx, fmt.Sprintf("%s-%d", part, attempt), amount)
	}
	return receipt, err
}

// sendOnce turns a cost of zero into a send of nothing, which still uses up the id.
func (s *settler) sendOnce(ctx context.Context, part string, amount *big.Int) (*Receipt, error) {
	request := &ledgerv1.SendRequest{Id: s.id(part), Ledger: s.ledger, Code: s.Code, UserData: s.UserData, Metadata: s.Metadata,
		EffectiveTime: s.EffectiveTime, Labels: s.Labels, ReturnBalances: s.ReturnBalances,
		From: []*ledgerv1.SendSource{{Account: s.payer}}, To: []*ledgerv1.SendDestination{{Account: s.payee}}}
	if amount.Sign() == 0 {
		request.Amount, request.From[0].Max = "all", proto.String("0")
		return s.client.Send(ctx, request)
	}
	request.Amount, request.Force = s.text(amount), true
	if len(s.From) > 0 {
		request.From, request.To = s.From, s.To
	}
	return s.client.Send(ctx, request)
}

func (s *settler) id(part string) string { return derivedID(s.found.id, part) }

// parseCost returns the cost in minor units, or nil if the ledger cannot book it exactly.
func (s *settler) parseCost() *big.Int {
	match := plainDecimal.FindStringSubmatch(s.Cost)
	if match == nil {
		return nil
	}
	fraction := strings.TrimRight(match[2], "0")
	if len(fraction) > s.scale {
		return nil
	}
	digits := strings.TrimLeft(match[1]+fraction+strings.Repeat("0", s.scale-len(fraction)), "0")
	if len(digits) > maxAmountDigits {
		return nil
	}
	return minorOf(digits)
}

func (s *settler) text(minor *big.Int) string {
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(s.scale)), nil)
	return new(big.Rat).SetFrac(minor, unit).FloatString(s.scale)
}

func scaleOf(amount string) int {
	_, fraction, _ := strings.Cut(amount, ".")
	return len(fraction)
}

// minorOf reads an amount that has all its decimal places, as the ledger writes it. An empty text is zero.
func minorOf(amount string) *big.Int {
	minor := new(big.Int)
	minor.SetString("0"+strings.Replace(amount, ".", "", 1), 10)
	return minor
}
