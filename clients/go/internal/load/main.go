// The load generator of `./scripts/bench clients`. Its only argument is a job in JSON, and it prints calls per second.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	ledger "ledger-node/clients/go"
	"ledger-node/clients/go/logv1"
)

type job struct {
	Addresses, Accounts    []string
	Line                   string
	InFlight, ValueBytes   int
	Seconds, WarmUpSeconds float64
}

func main() {
	var j job
	check(json.Unmarshal([]byte(os.Args[1]), &j))
	client, err := ledger.Connect(context.Background(), ledger.Config{Addresses: j.Addresses, Timeout: 2 * time.Minute})
	check(err)
	defer client.Close()
	call := j.call(context.Background(), client)
	j.run(call, j.WarmUpSeconds)
	fmt.Println(j.run(call, j.Seconds))
}

func (j job) run(call func(int) error, seconds float64) float64 {
	var calls atomic.Int64
	var callers sync.WaitGroup
	start := time.Now()
	for range j.InFlight {
		callers.Go(func() {
			for more := true; more; more = time.Since(start).Seconds() < seconds {
				check(call(int(calls.Add(1))))
			}
		})
	}
	callers.Wait()
	return float64(calls.Load()) / time.Since(start).Seconds()
}

// call returns the same call as bench/load/client-calls.ts.
func (j job) call(ctx context.Context, client *ledger.Client) func(int) error {
	value, customers := bytes.Repeat([]byte("x"), j.ValueBytes), j.Accounts[2:]
	return func(n int) (err error) {
		switch j.Line {
		case "balance":
			_, err = client.Balance(ctx, j.Accounts[n%len(j.Accounts)])
		case "produce":
			_, err = client.Produce(ctx, &logv1.ProduceRequest{Record: &logv1.Record{Value: value}})
		default:
			buyer, seller := customers[n%len(customers)], customers[(n+1+n%(len(customers)-1))%len(customers)]
			_, err = client.Transaction(ctx, "",
				&ledger.Transfer{DebitAccount: buyer, CreditAccount: seller, Amount: "9.00"},
				&ledger.Transfer{DebitAccount: buyer, CreditAccount: j.Accounts[0], Amount: "0.30"},
				&ledger.Transfer{DebitAccount: buyer, CreditAccount: j.Accounts[1], Amount: "0.70"})
		}
		return err
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
