package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	ledgerv1 "shop/ledger/v1"
)

// pay sends the transfer until it is answered. Its id makes that safe.
func pay(ledger ledgerv1.LedgerClient, transfer *ledgerv1.Transfer) (*ledgerv1.ItemResult, error) {
	request := &ledgerv1.CreateTransfersRequest{Transfers: []*ledgerv1.Transfer{transfer}}
	for attempt := 1; ; attempt++ {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		response, err := ledger.CreateTransfers(ctx, request)
		cancel()
		if err == nil {
			return response.Results[0].Result, nil
		}
		switch status.Code(err) {
		case codes.Unavailable, codes.ResourceExhausted, codes.DeadlineExceeded:
			if attempt < 10 {
				time.Sleep(time.Duration(attempt) * 200 * time.Millisecond)
				continue
			}
		}
		return nil, err
	}
}

func main() {
	address := "localhost:8300"
	if len(os.Args) > 1 {
		address = os.Args[1]
	}
	connection, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		log.Fatal(err)
	}
	defer connection.Close()
	ledger := ledgerv1.NewLedgerClient(connection)
	order := &ledgerv1.Transfer{Id: "order-go-1", DebitAccount: "Alice", CreditAccount: "Bob", Amount: "0.50", Ledger: "USD"}
	for range 2 {
		result, err := pay(ledger, order)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(result.Result, result.Replayed)
	}
	bob, err := ledger.GetBalance(context.Background(), &ledgerv1.GetBalanceRequest{Account: "Bob"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(bob.Balance.Posted)
}
