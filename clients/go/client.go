// Package ledger is the Go client of ledger-node. It finds the leader, batches concurrent calls, retries writes with
// the same id, and resumes streams on another node.
//
// Requests are the generated messages of the packages ledgerv1 and logv1, which the client never modifies. Amounts are
// decimal strings. A call fails with a [*Refusal] if the ledger decided against it, and otherwise with an [*Error].
package ledger

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"time"

	"google.golang.org/grpc"
)

// Config says how to reach a cluster. Only Addresses is required.
type Config struct {
	// Addresses has the host:port of one or more nodes, or of a proxy. The client discovers the other nodes.
	Addresses []string
	// ClusterID restricts the client to one cluster. By default, it stays with the one that it first connects to.
	ClusterID string
	// TLS enables TLS. Set its GetClientCertificate to use renewed certificates for new connections.
	TLS *tls.Config
	// AccessToken supplies an access key or a JWT; see [StaticToken] and [TokenFile].
	AccessToken TokenSource
	// Timeout limits a call whose context has no deadline, and a stream's search for a node. The default is 10 seconds.
	Timeout time.Duration
	// AttemptTimeout is how long a call waits for one node before it tries another. The default is 3 seconds.
	AttemptTimeout time.Duration
}

// Client is safe for concurrent use. Share one among all goroutines, so that it can batch their calls.
type Client struct {
	config                Config
	nodes                 *directory
	producers             producerOrder
	seen                  seenPositions
	readSlots, writeSlots *window
	writes                acceptedWrites
}

// Connect returns a client once a node has answered. The context applies only to connecting.
func Connect(ctx context.Context, config Config) (*Client, error) {
	if len(config.Addresses) == 0 {
		return nil, invalidArgument("Config.Addresses needs at least one host:port.")
	}
	for _, address := range config.Addresses {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return nil, invalidArgument("The address %q must have the form host:port.", address)
		}
	}
	if config.Timeout < 0 || config.AttemptTimeout < 0 {
		return nil, invalidArgument("A timeout must not be negative.")
	}
	config.Timeout = cmp.Or(config.Timeout, 10*time.Second)
	config.AttemptTimeout = cmp.Or(config.AttemptTimeout, 3*time.Second)
	tokens := newTokenCache(config.AccessToken)
	if _, err := tokens.attach(ctx); err != nil {
		return nil, err
	}
	c := &Client{
		config:     config,
		nodes:      newDirectory(config, tokens),
		readSlots:  newWindow(maxInFlight),
		writeSlots: newWindow(minInFlight),
	}
	if err := c.nodes.connect(ctx, c.deadline(ctx)); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Close refuses new writes, finishes earlier ones within their deadlines, and then ends all reads and streams. To end a
// write sooner, cancel its context.
func (c *Client) Close() {
	c.writes.finish()
	c.nodes.close()
}

// Conn lets generated stubs make the calls that have no method here, as in ledgerv1.NewAccountingClient(c.Conn()).
// They go to the leader with the client's credentials. A unary call is retried only if it certainly had no effect, and
// ignores call options. A stream is not resumed.
func (c *Client) Conn() grpc.ClientConnInterface {
	return stubConn{c}
}

func (c *Client) deadline(ctx context.Context) time.Time {
	if deadline, ok := ctx.Deadline(); ok {
		return deadline
	}
	return time.Now().Add(c.config.Timeout)
}
