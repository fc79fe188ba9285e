package ledger

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"

	"ledger-node/clients/go/clusterv1"
)

const maxMessageBytes = 16 << 20

// A link is a single TCP connection. It never reconnects, because the address may then belong to another cluster.
type link struct {
	conn      *grpc.ClientConn
	directory *directory
	name      string
	clusterID string
	// usable is true from a successful probe until the next failure.
	usable atomic.Bool

	mu      sync.Mutex
	batches *batchStream
}

// dial connects to an address, and asks which node and cluster it belongs to.
func dial(ctx context.Context, d *directory, address string) (*link, *Error) {
	transport := insecure.NewCredentials()
	if d.config.TLS != nil {
		transport = credentials.NewTLS(d.config.TLS)
	}
	var dialed atomic.Bool
	conn, err := grpc.NewClient("passthrough:///"+address,
		grpc.WithTransportCredentials(transport),
		grpc.WithDisableRetry(),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
		// With fixed windows, gRPC does not send a ping after each response to estimate the bandwidth.
		grpc.WithStaticStreamWindowSize(4<<20),
		grpc.WithStaticConnWindowSize(maxMessageBytes),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxMessageBytes)),
		grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			if dialed.Swap(true) {
				return nil, errors.New("the connection was lost")
			}
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}))
	if err != nil {
		return nil, invalidArgument("The address %q cannot be used: %w.", address, err)
	}
	l := &link{conn: conn, directory: d}
	status, err := clusterv1.NewClusterClient(l).Status(ctx, &clusterv1.StatusRequest{})
	if err == nil && status.ClusterId == "" {
		err = newError(codes.Unavailable, ReasonNotReady, "The node does not belong to a cluster yet.")
	}
	if err != nil {
		l.close()
		return nil, fromGRPC(err)
	}
	l.name, l.clusterID = status.NodeName, status.ClusterId
	return l, nil
}

func (l *link) isConnected() bool { return l.conn.GetState() == connectivity.Ready }

func (l *link) close() {
	_ = l.conn.Close() // It fails only if the connection is already closed.
}

func (l *link) Invoke(ctx context.Context, method string, request, response any, options ...grpc.CallOption) error {
	ctx, err := l.directory.tokens.attach(ctx)
	if err != nil {
		return err
	}
	return l.conn.Invoke(ctx, method, request, response, options...)
}

func (l *link) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, options ...grpc.CallOption) (grpc.ClientStream, error) {
	ctx, err := l.directory.tokens.attach(ctx)
	if err != nil {
		return nil, err
	}
	return l.conn.NewStream(ctx, desc, method, options...)
}

// batchStream returns the stream for batched calls, and replaces one that has ended.
func (l *link) batchStream() *batchStream {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.batches == nil || l.batches.replaceable.Load() {
		l.batches = openBatchStream(l)
	}
	return l.batches
}
