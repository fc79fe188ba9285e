// Reads everything with the client in the working directory; see released-readers.ts.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	ledger "ledger-node/clients/go"
	"ledger-node/clients/go/ledgerv1"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	ctx := context.Background()
	config := ledger.Config{Addresses: os.Args[1:2], AccessToken: ledger.StaticToken(os.Args[2]), Timeout: 3 * time.Minute}
	client := must(ledger.Connect(ctx, config))
	defer client.Close()
	for page := (&ledgerv1.EventsResponse{HasMore: true}); page.HasMore; {
		page = must(client.ListEvents(ctx, &ledgerv1.EventsRequest{After: page.NextCursor}))
		for _, event := range page.Events {
			fmt.Println("event", event.Id)
		}
	}
	for found, err := range client.Accounts(ctx, &ledgerv1.ListAccountsRequest{}) {
		fmt.Println("account", must(found, err).Account.Name)
	}
	for listed, err := range client.Transfers(ctx, &ledgerv1.ListTransfersRequest{Results: []string{"any"}}) {
		fmt.Println("transfer", must(listed, err).Transfer.Id)
	}
	for _, account := range os.Args[3:] {
		for hold, err := range client.Holds(ctx, &ledgerv1.ListHoldsRequest{Account: account}) {
			fmt.Println("hold", must(hold, err).Id)
		}
		for listed, err := range client.Transfers(ctx, &ledgerv1.ListTransfersRequest{Account: account}) {
			fmt.Println("change", must(listed, err).Entry.Change)
		}
	}
}
