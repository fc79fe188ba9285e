package ledger

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"ledger-node/clients/go/ledgerv1"
	"ledger-node/clients/go/logv1"
)

func TestTokenKeepsTheNewestPositionOfEachPartition(t *testing.T) {
	var seen seenPositions
	for _, step := range [][2]string{
		{"AQABAIQDAAAAAAAA-yNFZ4mrze8", "AQABAIQDAAAAAAAA-yNFZ4mrze8"},
		{"AQABAAUAAAAAAAAA-yNFZ4mrze8", "AQABAIQDAAAAAAAA-yNFZ4mrze8"},
		{"AvsjRWeJq83vAAABAAAAAAAAAQAAAAAABw", "AvsjRWeJq83vAAABAAAAAAAAAQAAAAADhA"},
		{"AwAA", ""},
	} {
		if seen.observe(step[0]); seen.token() != step[1] {
			t.Errorf("after %s, the token is %q instead of %q", step[0], seen.token(), step[1])
		}
	}
}

func TestConnectRefusesInvalidConfigurations(t *testing.T) {
	for _, config := range []Config{{}, {Addresses: []string{"no-port"}}} {
		if _, err := Connect(t.Context(), config); !errors.Is(err, ReasonInvalidArgument) {
			t.Errorf("%v: %v", config, err)
		}
	}
}

func TestConnectToASilentAddressEndsWithItsContext(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	_, err = Connect(ctx, Config{Addresses: []string{listener.Addr().String()}})
	if !errors.Is(err, ReasonNoCluster) || !errors.Is(err, context.DeadlineExceeded) {
		t.Error(err)
	}
}

func TestErrorsMatchOnlyTheirOwnNames(t *testing.T) {
	for _, err := range []error{&Refusal{Result: ResultAccountNotFound}, &Error{Reason: "ACCOUNT_NOT_FOUND"}} {
		if !errors.Is(err, ResultAccountNotFound) || errors.Is(err, ResultOverflow) || errors.Is(err, ReasonNoLeader) {
			t.Error(err)
		}
	}
}

func TestChangesThatWaitForAPartitionAreRepeated(t *testing.T) {
	for results, want := range map[[2]string]Reason{
		{"ok", "setting_locked"}:                    "",
		{"setting_locked", "partition_unavailable"}: ReasonNoAnswer,
		{"ok", "partition_unavailable"}:             ReasonOutcomeUnknown,
		{"ok", "transfer_under_way"}:                ReasonOutcomeUnknown,
	} {
		items := []*ledgerv1.ItemResult{{Result: results[0]}, {Result: results[1]}}
		for _, response := range []proto.Message{
			&ledgerv1.CreateLedgersResponse{Results: items},
			&ledgerv1.UpdateAccountsResponse{Results: items},
			&ledgerv1.OpenAccountsResponse{Results: []*ledgerv1.OpenAccountResult{{Result: items[0]}, {Result: items[1]}}},
		} {
			var got Reason
			if err := new(attempts).failureOf(itemResults(plan{}, response)); err != nil && err.isTemporary() {
				got = err.Reason
			}
			if got != want {
				t.Errorf("%T with %v: got %q, want %q", response, results, got, want)
			}
		}
	}
}

func TestAnEmptyListOfAFilterIsRefused(t *testing.T) {
	client, ctx, none := new(Client), t.Context(), []string{}
	var failures []error
	for _, err := range client.Transfers(ctx, &ledgerv1.ListTransfersRequest{Ids: none}) {
		failures = append(failures, err)
	}
	for _, err := range client.WatchEvents(ctx, &ledgerv1.EventsRequest{Accounts: none}) {
		failures = append(failures, err)
	}
	filter := &logv1.RecordFilter{Ledgers: []string{"EUR"}, Accounts: none}
	for _, err := range client.Consume(ctx, &logv1.ConsumeRequest{Filter: filter}) {
		failures = append(failures, err)
	}
	_, err := client.Report(ctx, &ledgerv1.GetReportRequest{Conversion: &ledgerv1.Conversion{Ledgers: none}})
	failures = append(failures, err, client.JoinEvents(ctx, &logv1.JoinConsumerRequest{Filter: filter}, nil))
	for i := range 5 {
		if !errors.Is(failures[i], ReasonInvalidArgument) {
			t.Errorf("call %d: %v", i, failures[i])
		}
	}
}
