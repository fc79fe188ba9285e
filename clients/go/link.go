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

const (
	// suspicionTime is how long a link may take to answer a probe before a second link is tried.
	suspicionTime = 500 * time.Millisecond
	// silenceTime is how much longer it may stay silent once the node has answered on the second link.
	silenceTime = time.Second
	// A call with less than shortTimeout has no time for a retry if its link is probed only after an attempt has failed.
	shortTimeout = 7 * time.Second
	// A node takes 1,024 calls on one connection, including streams. A probe behind them would not even be sent.
	maxOpenCalls = 900
)

// A countingConn counts the bytes that it has received.
type countingConn struct {
	net.Conn
	received atomic.Int64
}

func (c *countingConn) Read(buffer []byte) (int, error) {
	n, err := c.Conn.Read(buffer)
	c.received.Add(int64(n))
	return n, err
}

// A link is a single TCP connection. It never reconnects, because the address may then belong to another cluster.
type link struct {
	conn      *grpc.ClientConn
	socket    *countingConn
	directory *directory
	name      string
	clusterID string
	// usable is true from a successful probe until the next failure.
	usable atomic.Bool
	// openCalls counts the unary calls in flight.
	openCalls atomic.Int32
	// expectedAfter is the number of received bytes for which expectAnswer has last started a timer.
	expectedAfter atomic.Int64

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
	socket := new(countingConn)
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
			var err error
			if socket.Conn, err = new(net.Dialer).DialContext(ctx, "tcp", address); err != nil {
				return nil, err
			}
			return socket, nil
		}))
	if err != nil {
		return nil, invalidArgument("The address %q cannot be used: %w.", address, err)
	}
	l := &link{conn: conn, socket: socket, directory: d}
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

// expectAnswer starts a probe for a call with a short timeout, unless something arrives soon. All calls since the last
// message share one timer.
func (l *link) expectAnswer(callTimeout time.Duration) {
	received := l.socket.received.Load()
	if callTimeout >= shortTimeout || l.expectedAfter.Swap(received) == received {
		return
	}
	time.AfterFunc(suspicionTime, func() {
		if l.socket.received.Load() == received {
			l.directory.probeAll()
		}
	})
}

// closeIfSilent runs during a probe, whose end cancels ctx. It breaks the link if nothing arrives on it although the same
// node answers on a new one, as when a firewall has forgotten the connection. A node that is only busy is as slow on the
// new link, and keeps this one.
func (l *link) closeIfSilent(ctx context.Context, address string) {
	received := l.socket.received.Load()
	staysSilent := func(wait time.Duration) bool {
		return sleep(ctx, wait) && l.socket.received.Load() == received && l.openCalls.Load() < maxOpenCalls
	}
	if !staysSilent(suspicionTime) {
		return
	}
	start := time.Now()
	other, err := dial(ctx, l.directory, address)
	if err != nil {
		return // The probe reports that the node does not answer.
	}
	other.close()
	// Behind a load balancer, another node may answer while this one is busy.
	if other.name == l.name && staysSilent(silenceTime+2*time.Since(start)) {
		_ = l.socket.Close() // It fails only if the socket is already closed.
	}
}

func (l *link) Invoke(ctx context.Context, method string, request, response any, options ...grpc.CallOption) error {
	ctx, err := l.directory.tokens.attach(ctx)
	if err != nil {
		return err
	}
	l.openCalls.Add(1)
	defer l.openCalls.Add(-1)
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
