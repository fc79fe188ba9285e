package ledger

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"

	"ledger-node/clients/go/logv1"
)

const (
	probeInterval = 5 * time.Second
	probeTimeout  = 5 * time.Second
	// firstProbeWait is how long a new client waits for the other addresses after the first has answered.
	firstProbeWait = 250 * time.Millisecond
	maxNodes       = 64
	// Each change of follower splits a batch of reads, and each batch costs a confirmation by the leader.
	readsPerTurn = 4096
)

type node struct {
	address string
	isSeed  bool
	wake    signal

	link *link
	// err is the result of the last finished probe, which began at probedAt.
	err      *Error
	probedAt time.Time
}

func (n *node) isNew() bool { return n.probedAt.IsZero() }

// A directory probes every known address in the background. Only addresses that have answered get calls, so the client
// also works if it can reach just one node, which then forwards the writes.
type directory struct {
	config Config
	tokens *tokenCache
	ctx    context.Context
	close  context.CancelFunc
	// rulesVersion is the newest version that a node has reported as active.
	rulesVersion atomic.Uint32
	// partitions is the newest answer that describes several partitions.
	partitions atomic.Pointer[logv1.GetServersResponse]

	mu        sync.Mutex
	nodes     []*node
	listed    []*logv1.Server
	clusterID string
	leader    string
	reads     uint
	changed   chan struct{} // It is closed and replaced after each probe.
}

func newDirectory(config Config, tokens *tokenCache) *directory {
	d := &directory{config: config, tokens: tokens, clusterID: config.ClusterID, changed: make(chan struct{})}
	d.ctx, d.close = context.WithCancel(context.Background())
	d.reads = rand.Uint() // Different clients start with different followers.
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, address := range config.Addresses {
		d.addLocked(address, true)
	}
	return d
}

// connect waits for a usable node. It fails if the given addresses belong to several clusters.
func (d *directory) connect(ctx context.Context, deadline time.Time) *Error {
	if _, err := d.pick(ctx, deadline, true, nil); err != nil {
		return err
	}
	end := time.Now().Add(firstProbeWait)
	d.mu.Lock()
	defer d.mu.Unlock()
	for slices.ContainsFunc(d.nodes, (*node).isNew) {
		if d.waitLocked(ctx, end) != nil {
			break
		}
	}
	for _, n := range d.nodes {
		if n.isSeed && n.err != nil && n.err.Reason == ReasonOtherCluster && d.config.ClusterID == "" {
			return newError(codes.FailedPrecondition, ReasonOtherCluster,
				"The addresses belong to different clusters. Give those of one cluster, or set Config.ClusterID.")
		}
	}
	return nil
}

// pick waits for a usable node. It returns one of those to avoid only if there is no other.
func (d *directory) pick(ctx context.Context, deadline time.Time, wantsLeader bool, avoid []*link) (*link, *Error) {
	if d.ctx.Err() != nil {
		return nil, closedError()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	var since time.Time
	for {
		if l := d.bestLocked(wantsLeader, avoid); l != nil {
			return l, nil
		}
		if since.IsZero() {
			since = time.Now()
		}
		var problems []string
		for _, n := range d.nodes {
			n.wake.notify()
			if n.err == nil {
				continue
			}
			// An older refusal may concern an access token that has since been renewed.
			if !n.err.isTemporary() && n.probedAt.After(since) {
				return nil, n.err
			}
			problems = append(problems, n.address+": "+n.err.Error())
		}
		if err := d.waitLocked(ctx, deadline); err != nil {
			if err.Reason == ReasonDeadline {
				err.Code, err.Reason = codes.Unavailable, ReasonNoCluster
				err.Message = "No node of the cluster answered. " + strings.Join(problems, "; ")
			}
			return nil, err
		}
	}
}

func (d *directory) placement() placement { return placement{d.partitions.Load()} }

// pickNamed is like pick, but prefers the node with this name.
func (d *directory) pickNamed(ctx context.Context, deadline time.Time, name string, wantsLeader bool, avoid []*link) (*link, *Error) {
	if name != "" && d.ctx.Err() == nil {
		if l := d.usableLink(name); l != nil && !slices.Contains(avoid, l) {
			return l, nil
		}
	}
	return d.pick(ctx, deadline, wantsLeader, avoid)
}

func (d *directory) usableLink(name string) *link {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, n := range d.nodes {
		if n.link != nil && n.link.name == name && n.link.usable.Load() {
			return n.link
		}
	}
	return nil
}

func (d *directory) bestLocked(wantsLeader bool, avoid []*link) *link {
	best, bestRank := make([]*link, 0, 8), 0
	for _, n := range d.nodes {
		if n.link == nil || !n.link.usable.Load() {
			continue
		}
		rank := 0
		if !slices.Contains(avoid, n.link) {
			rank += 2
		}
		if (n.link.name == d.leader) == wantsLeader {
			rank++
		}
		if rank > bestRank {
			best, bestRank = best[:0], rank
		}
		if rank == bestRank {
			best = append(best, n.link)
		}
	}
	if len(best) == 0 {
		return nil
	}
	if wantsLeader {
		return best[0]
	}
	turn := d.reads / readsPerTurn
	d.reads++
	return best[turn%uint(len(best))]
}

func (d *directory) waitLocked(ctx context.Context, deadline time.Time) *Error {
	changed := d.changed
	d.mu.Unlock()
	defer d.mu.Lock()
	select {
	case <-changed:
		return nil
	case <-time.After(time.Until(deadline)):
		return contextError(context.DeadlineExceeded)
	case <-ctx.Done():
		return contextError(ctx.Err())
	case <-d.ctx.Done():
		return closedError()
	}
}

// isDiscovering reports whether the first probe of an address is still running.
func (d *directory) isDiscovering() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.ContainsFunc(d.nodes, (*node).isNew)
}

// failed takes a node out of use until it answers a probe, and asks all nodes for the leader.
func (d *directory) failed(l *link) {
	d.mu.Lock()
	l.usable.Store(false)
	d.mu.Unlock()
	d.probeAll()
}

func (d *directory) probeAll() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, n := range d.nodes {
		n.wake.notify()
	}
}

func (d *directory) rulesReported(version uint32) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.rulesVersion.Store(max(d.rulesVersion.Load(), version))
}

func (d *directory) leaderNamed(name string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.leader = name
}

func (d *directory) addLocked(address string, isSeed bool) {
	if len(d.nodes) >= maxNodes || slices.ContainsFunc(d.nodes, func(n *node) bool { return n.address == address }) {
		return
	}
	n := &node{address: address, isSeed: isSeed, wake: newSignal()}
	d.nodes = append(d.nodes, n)
	go d.watch(n)
}

// watch probes an address until the client is closed or the node has left the cluster.
func (d *directory) watch(n *node) {
	ctx, cancel := context.WithCancel(d.ctx)
	defer cancel()
	for failures := 0; ; failures++ {
		startedAt := time.Now()
		servers, err := d.probe(ctx, n)
		if err == nil {
			failures = 0
		} else if err.Reason == ReasonCredentialsInvalid {
			d.tokens.rejected.Store(true)
		}
		if !d.record(n, startedAt, servers, err) || !sleep(ctx, backoff(failures)) {
			return
		}
		select {
		case <-n.wake:
		case <-time.After(probeInterval):
		case <-ctx.Done():
			return
		}
	}
}

func (d *directory) probe(lifetime context.Context, n *node) ([]*logv1.Server, *Error) {
	ctx, cancel := context.WithTimeout(lifetime, probeTimeout)
	defer cancel()
	if n.link == nil || !n.link.isConnected() {
		l, err := dial(ctx, d, n.address)
		if err != nil {
			return nil, err
		}
		if err := d.admit(n, l); err != nil {
			l.close()
			return nil, err
		}
		go d.closeWhenLost(lifetime, l)
	}
	go n.link.closeIfSilent(ctx, n.address)
	response, err := logv1.NewLogClient(n.link).GetServers(ctx, &logv1.GetServersRequest{})
	if err != nil {
		return nil, fromGRPC(err)
	}
	d.rulesReported(response.RulesVersion)
	// A node that knows no leader may be cut off.
	if response.LedgerPartitions > 1 && slices.ContainsFunc(response.Servers, (*logv1.Server).GetIsLeader) {
		d.partitions.Store(response)
	}
	return response.Servers, nil
}

func (d *directory) closeWhenLost(ctx context.Context, l *link) {
	l.conn.WaitForStateChange(ctx, connectivity.Ready)
	d.failed(l)
	// A node that drains its connections still answers the calls in flight.
	sleep(ctx, d.config.AttemptTimeout)
	l.close()
}

func (d *directory) admit(n *node, l *link) *Error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.clusterID != "" && d.clusterID != l.clusterID {
		return newError(codes.Unavailable, ReasonOtherCluster,
			"The node belongs to cluster %s, and this client to cluster %s.", l.clusterID, d.clusterID)
	}
	d.clusterID, n.link = l.clusterID, l
	return nil
}

// record stores the result of a probe. It returns false if the node has left the cluster.
func (d *directory) record(n *node, startedAt time.Time, servers []*logv1.Server, err *Error) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	close(d.changed)
	d.changed = make(chan struct{})
	n.err, n.probedAt = err, startedAt
	if n.link != nil {
		n.link.usable.Store(n.link.isConnected() && (err == nil || !err.blamesNode()))
	}
	// A node that knows no leader may be cut off, so its list is no reason to forget other nodes.
	if i := slices.IndexFunc(servers, (*logv1.Server).GetIsLeader); i >= 0 {
		d.leader, d.listed = servers[i].Id, servers
	}
	for _, server := range servers {
		d.addLocked(server.RpcAddr, false)
	}
	isListed := slices.ContainsFunc(d.listed, func(server *logv1.Server) bool { return server.RpcAddr == n.address })
	if err == nil || n.isSeed || isListed {
		return true
	}
	d.nodes = slices.DeleteFunc(d.nodes, func(other *node) bool { return other == n })
	return false
}
