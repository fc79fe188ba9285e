package ledger

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"

	"ledger-node/clients/go/clusterv1"
	"ledger-node/clients/go/logv1"
)

// A stalledNode answers only the first request for its servers, and gives the names in turn to new connections.
type stalledNode struct {
	clusterv1.UnimplementedClusterServer
	logv1.UnimplementedLogServer
	names       chan string
	hasAnswered atomic.Bool
}

func (n *stalledNode) Status(ctx context.Context, _ *clusterv1.StatusRequest) (*clusterv1.StatusResponse, error) {
	select {
	case name := <-n.names:
		return &clusterv1.StatusResponse{ClusterId: "c", NodeName: name}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (n *stalledNode) GetServers(ctx context.Context, _ *logv1.GetServersRequest) (*logv1.GetServersResponse, error) {
	if n.hasAnswered.Swap(true) {
		<-ctx.Done()
	}
	return &logv1.GetServersResponse{}, ctx.Err()
}

func TestASilentLinkIsClosedOnlyIfItsNodeAnswersOnAnother(t *testing.T) {
	for situation, names := range map[string][]string{"silent": {"a", "a", "a", "a"}, "busy": {"a"}, "balanced": {"a", "b"}} {
		t.Run(situation, func(t *testing.T) {
			t.Parallel()
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			// With a fixed window, the server sends no pings.
			server, node := grpc.NewServer(grpc.StaticStreamWindowSize(1<<20)), &stalledNode{names: make(chan string, 4)}
			for _, name := range names {
				node.names <- name
			}
			server.RegisterService(&clusterv1.Cluster_ServiceDesc, node)
			server.RegisterService(&logv1.Log_ServiceDesc, node)
			go server.Serve(listener)
			defer server.Stop()
			client, err := Connect(t.Context(), Config{Addresses: []string{listener.Addr().String()}, Timeout: time.Minute})
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			wait := 3 * silenceTime
			if situation == "silent" {
				wait = time.Minute
			}
			ctx, cancel := context.WithTimeout(t.Context(), wait)
			defer cancel()
			l := client.nodes.usableLink("a")
			client.nodes.probeAll()
			_, err = logv1.NewLogClient(l).GetServers(ctx, &logv1.GetServersRequest{})
			// The call can fail before gRPC reports the lost connection.
			l.conn.WaitForStateChange(ctx, connectivity.Ready)
			if isLost := !l.isConnected(); isLost != (situation == "silent") {
				t.Errorf("lost: %v, after %v", isLost, err)
			}
		})
	}
}

func TestAnUnansweredShortCallStartsAProbe(t *testing.T) {
	n := &node{wake: newSignal()}
	l := &link{socket: new(countingConn), directory: &directory{nodes: []*node{n}}}
	l.socket.received.Store(1)
	l.expectAnswer(time.Second)
	select {
	case <-n.wake:
	case <-time.After(time.Minute):
		t.Error("no probe was started")
	}
}
