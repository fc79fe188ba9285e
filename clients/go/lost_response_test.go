package ledger

import (
	"context"
	"errors"
	"net"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"ledger-node/clients/go/clusterv1"
	"ledger-node/clients/go/logv1"
)

// A forgetfulNode loses the response to its first record, and then no longer knows the offset of any record.
type forgetfulNode struct {
	clusterv1.UnimplementedClusterServer
	logv1.UnimplementedLogServer
	// keys receives the metadata idempotency-key of each attempt.
	keys chan []string
}

func (n *forgetfulNode) Status(context.Context, *clusterv1.StatusRequest) (*clusterv1.StatusResponse, error) {
	return &clusterv1.StatusResponse{ClusterId: "c", NodeName: "a"}, nil
}

func (n *forgetfulNode) GetServers(context.Context, *logv1.GetServersRequest) (*logv1.GetServersResponse, error) {
	return &logv1.GetServersResponse{}, nil
}

func (n *forgetfulNode) Produce(ctx context.Context, _ *logv1.ProduceRequest) (*logv1.ProduceResponse, error) {
	if n.keys <- metadata.ValueFromIncomingContext(ctx, "idempotency-key"); len(n.keys) == 1 {
		return nil, status.Error(codes.Unavailable, "The connection was lost.")
	}
	refusal, err := status.New(codes.FailedPrecondition, "").WithDetails(&errdetails.ErrorInfo{Reason: "SEQUENCE_FORGOTTEN"})
	return nil, errors.Join(err, refusal.Err())
}

func TestAForgottenRecordIsUnknownIfItsCallMayHaveAppendedIt(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server, node := grpc.NewServer(), &forgetfulNode{keys: make(chan []string, 100)}
	server.RegisterService(&clusterv1.Cluster_ServiceDesc, node)
	server.RegisterService(&logv1.Log_ServiceDesc, node)
	go server.Serve(listener)
	defer server.Stop()
	client, err := Connect(t.Context(), Config{Addresses: []string{listener.Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx := metadata.AppendToOutgoingContext(t.Context(), "idempotency-key", "inherited")
	// A record of this size is sent as a unary call.
	request := &logv1.ProduceRequest{Record: &logv1.Record{Value: make([]byte, maxBatchedRequestBytes)}, ProducerId: 7}
	for _, wanted := range []Reason{ReasonOutcomeUnknown, ReasonSequenceForgotten} {
		if _, err := client.Produce(ctx, request); !errors.Is(err, wanted) {
			t.Errorf("The call ended with %v instead of %s.", err, wanted)
		}
	}
	if keys := <-node.keys; len(keys) > 0 {
		t.Errorf("The record was sent with the key %v of its context.", keys)
	}
}
