package ledger_test

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	ledger "ledger-node/clients/go"
	"ledger-node/clients/go/ledgertest"
	"ledger-node/clients/go/ledgerv1"
)

// A gatedWriter holds back what is written while its gate is locked.
type gatedWriter struct {
	io.Writer
	gate *sync.Mutex
}

func (w gatedWriter) Write(bytes []byte) (int, error) {
	w.gate.Lock()
	defer w.gate.Unlock()
	return w.Writer.Write(bytes)
}

// connectThroughGate returns a client whose writes reach a new node through a proxy, and the gate of the responses.
func connectThroughGate(t *testing.T) (*ledger.Client, *sync.Mutex) {
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { proxy.Close() })
	node, gate := ledgertest.Start(t, "--database-url=off"), new(sync.Mutex)
	go func() {
		for near, err := proxy.Accept(); err == nil; near, err = proxy.Accept() {
			if far, err := net.Dial("tcp", node.Address); err == nil {
				go func() { io.Copy(far, near); far.Close() }()
				go io.Copy(gatedWriter{near, gate}, far)
			}
		}
	}()
	config := ledger.Config{Addresses: []string{proxy.Addr().String()}, Timeout: time.Minute, AttemptTimeout: time.Minute}
	client, err := ledger.Connect(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client, gate
}

// A watchedContext reports that a call has begun.
type watchedContext struct {
	context.Context
	onUse func()
}

func (c watchedContext) Deadline() (time.Time, bool) {
	c.onUse()
	return c.Context.Deadline()
}

func TestCloseFinishesEarlierWrites(t *testing.T) {
	client, _ := connectThroughGate(t)
	payment := &ledger.Transfer{DebitAccount: "a", CreditAccount: "b", Amount: "1", Ledger: "USD"}
	var begun, ended sync.WaitGroup
	for range 300 {
		begun.Add(1)
		ended.Go(func() {
			if _, err := client.Transfer(watchedContext{t.Context(), sync.OnceFunc(begun.Done)}, payment); err != nil {
				t.Error(err)
			}
		})
	}
	begun.Wait()
	client.Close()
	ended.Wait()
	if _, err := client.Transfer(t.Context(), payment); !errors.Is(err, ledger.ReasonClientClosed) {
		t.Error(err)
	}
}

func TestWithANode(t *testing.T) {
	client, gate := connectThroughGate(t)

	t.Run("one caller's deadline leaves the node in use", func(t *testing.T) {
		gate.Lock()
		defer gate.Unlock()
		// If the first call took the proxy out of use, the second would succeed at the node's own address.
		for range 2 {
			ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
			_, err := client.Transfer(ctx, &ledger.Transfer{DebitAccount: "a", CreditAccount: "b", Amount: "1", Ledger: "USD"})
			cancel()
			failure, ok := errors.AsType[*ledger.Error](err)
			if !ok || !errors.Is(err, context.DeadlineExceeded) || failure.ID == "" {
				t.Fatal(err)
			}
		}
	})

	t.Run("a generated stub sees the status", func(t *testing.T) {
		_, err := ledgerv1.NewLedgerClient(client.Conn()).GetAccount(t.Context(), &ledgerv1.GetAccountRequest{Name: "nobody"})
		if status.Code(err) != codes.NotFound || len(status.Convert(err).Details()) == 0 || !errors.Is(err, ledger.ResultAccountNotFound) {
			t.Error(err)
		}
	})

	t.Run("a balance with grants passes on its consistency", func(t *testing.T) {
		_, err := client.BalanceWithGrants(t.Context(), "nobody", ledger.AtLeast("no token"))
		if status.Code(err) != codes.InvalidArgument {
			t.Error(err)
		}
	})

	t.Run("a journal needs a projection", func(t *testing.T) {
		err := client.Journal(t.Context(), &ledgerv1.ExportJournalRequest{Ledger: "USD", Format: "hledger"}, io.Discard)
		if !errors.Is(err, ledger.ReasonNoProjection) {
			t.Error(err)
		}
	})

	t.Run("SQL passes on its consistency", func(t *testing.T) {
		if _, err := client.SQL(t.Context(), "SELECT $1", 1, &ledger.Consistency{Level: 9}); !errors.Is(err, ledger.ReasonConsistencyInvalid) {
			t.Error(err)
		}
	})

	t.Run("a float is no SQL parameter", func(t *testing.T) {
		if _, err := client.SQL(t.Context(), "SELECT $1", []float64{0.1}); !errors.Is(err, ledger.ReasonInvalidArgument) {
			t.Error(err)
		}
	})
}

func TestAnEmptyAmountMovesNothing(t *testing.T) {
	client := ledgertest.Start(t, "--database-url=off").Client
	_, err := client.Transfer(t.Context(), &ledger.Transfer{
		Id: "stay", Kind: ledgerv1.TransferKind_PENDING, DebitAccount: "wallet", CreditAccount: "hotel", Amount: "80", Ledger: "USD",
	})
	require(t, err == nil, err)
	for _, transfer := range []*ledger.Transfer{
		{Id: "bill", Kind: ledgerv1.TransferKind_POST, PendingId: "stay"},
		{Id: "refund", Reverses: "bill"},
	} {
		_, err = client.Transfer(t.Context(), transfer)
		require(t, errors.Is(err, ledger.ReasonInvalidArgument), err)
		_, err = client.Transaction(t.Context(), "", transfer)
		require(t, errors.Is(err, ledger.ReasonInvalidArgument), err)

		transfer.Amount = ledger.All
		receipt, err := client.Transfer(t.Context(), transfer)
		require(t, err == nil, err)
		require(t, !receipt.Replayed && receipt.Legs[0].AmountMoved == "80.00", receipt)
		require(t, transfer.Amount == ledger.All, transfer)
	}
}
