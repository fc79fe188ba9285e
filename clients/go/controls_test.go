package ledger

import (
	"errors"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc"

	"ledger-node/clients/go/clusterv1"
	"ledger-node/clients/go/ledgerv1"
	"ledger-node/clients/go/logv1"
)

// markFields replaces the generated tables, which are empty while no field needs newer rules than the last release has.
func markFields(t *testing.T) {
	newest, fields, values := newestRequiredRules, fieldRules, valueRules
	t.Cleanup(func() { newestRequiredRules, fieldRules, valueRules = newest, fields, values })
	newestRequiredRules = 99
	fieldRules = []fieldRule{{"ledger.v1.SendSource.keep", 97, ""}, {"ledger.v1.FollowUpRequest.divide", 98, "proportional"}}
	valueRules = []valueRule{{"ledger.v1.FollowUpRequest.divide", "per_payee", 99}}
}

func TestMarkedFieldsAndValuesNeedTheirVersion(t *testing.T) {
	markFields(t)
	for request, want := range map[*ledgerv1.FollowUpRequest]uint32{
		{}:                            0,
		{Divide: new("proportional")}: 0,
		{Divide: new("per_payee")}:    99,
		{Id: "per_payee", Divide: new("in_order")}: 98,
	} {
		if got := requiredRules(request.ProtoReflect()); got != want {
			t.Errorf("%v needs version %d, want %d", request, got, want)
		}
	}
}

func TestAMarkedFieldIsNotSentUnderOlderRules(t *testing.T) {
	markFields(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server, node := grpc.NewServer(), new(forgetfulNode)
	clusterv1.RegisterClusterServer(server, node)
	logv1.RegisterLogServer(server, node)
	go server.Serve(listener)
	defer server.Stop()
	client, err := Connect(t.Context(), Config{Addresses: []string{listener.Addr().String()}, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	request := &ledgerv1.SendRequest{Amount: "1", From: []*ledgerv1.SendSource{{Account: "a", Keep: new("0")}}}
	if _, err := client.Send(t.Context(), request); !errors.Is(err, ReasonRulesTooOld) {
		t.Error(err)
	}
}
