// Package ledgertest runs "ledger-node --dev" for the tests of an application.
package ledgertest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	ledger "ledger-node/clients/go"
)

const timeout = time.Minute

// Node is a temporary node. Accounts in its ledger USD open on first use and may be overdrawn.
type Node struct {
	// Address is the gRPC address, as host:port.
	Address string
	// URL is that of the HTTP API and the console.
	URL    string
	Client *ledger.Client
}

// Start starts an empty node on free ports, with further flags of the server. The end of the test stops the node and
// deletes its data.
func Start(t testing.TB, flags ...string) *Node {
	t.Helper()
	program, err := findServer()
	check(t, err)
	log, err := os.Create(filepath.Join(t.TempDir(), "ledger-node.log"))
	check(t, err)
	defer log.Close()
	// The test's own context would stop the node before the cleanup functions that still need it.
	ctx, stop := context.WithCancel(context.Background())
	t.Cleanup(stop)
	server := exec.CommandContext(ctx, program, slices.Concat(
		[]string{"--dev", "--rpc-addr=127.0.0.1:0", "--http-addr=127.0.0.1:0", "--bind-addr=127.0.0.1:0"},
		flags, []string{"--log-format=json", "--log-level=info"})...)
	// The settings of a real node, such as its database, must not reach this one.
	server.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "LEDGER_NODE_") })
	server.Stderr, server.WaitDelay = log, timeout
	server.Cancel = func() error { return server.Process.Signal(os.Interrupt) }
	check(t, server.Start())
	ended := make(chan error, 1)
	go func() { ended <- server.Wait() }()
	t.Cleanup(func() {
		stop()
		<-ended
	})
	node, err := untilServing(log.Name(), func() bool { return len(ended) > 0 })
	check(t, err)
	node.AdvanceClock(t, 0) // This returns when all partitions answer.
	node.Client, err = ledger.Connect(ctx, ledger.Config{Addresses: []string{node.Address}, Timeout: timeout})
	check(t, err)
	t.Cleanup(node.Client.Close)
	return node
}

// AdvanceClock moves the ledger's clock forward. It returns the new time, once the holds that have expired by then are
// released.
func (n *Node) AdvanceClock(t testing.TB, by time.Duration) time.Time {
	t.Helper()
	return n.moveClock(t, "advance_ms", (by + time.Millisecond - 1).Milliseconds())
}

// AdvanceClockTo is like [Node.AdvanceClock], for a time that the clock has not reached yet.
func (n *Node) AdvanceClockTo(t testing.TB, to time.Time) time.Time {
	t.Helper()
	return n.moveClock(t, "to", to.UnixMicro())
}

func (n *Node) moveClock(t testing.TB, field string, value int64) time.Time {
	t.Helper()
	request := strings.NewReader(fmt.Sprintf("{%q: %d}", field, value))
	response, err := (&http.Client{Timeout: timeout}).Post(n.URL+"/api/v1/dev/clock", "application/json", request)
	check(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	check(t, err)
	if response.StatusCode != http.StatusOK {
		t.Fatalf("The request to move the clock failed: %s", body)
	}
	var clock struct{ Time int64 }
	check(t, json.Unmarshal(body, &clock))
	return time.UnixMicro(clock.Time)
}

func findServer() (string, error) {
	name := cmp.Or(os.Getenv("LEDGER_TEST_SERVER"), "ledger-node")
	folder, err := os.Getwd()
	if err != nil {
		return "", err
	}
	program, err := exec.LookPath(name)
	for ; err != nil && folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		program, err = exec.LookPath(filepath.Join(folder, "node_modules", ".bin", name))
	}
	if err != nil {
		return "", fmt.Errorf(`The server %s is not installed. Run "npm ci && npm install --global ." in a checkout of `+
			"ledger-node, or set LEDGER_TEST_SERVER to the path of the program.", name)
	}
	return program, nil
}

// untilServing reads the node's addresses from its log.
func untilServing(logFile string, hasEnded func() bool) (*Node, error) {
	for deadline := time.Now().Add(timeout); ; time.Sleep(20 * time.Millisecond) {
		isLastLook := hasEnded() || time.Now().After(deadline)
		log, err := os.ReadFile(logFile)
		if err != nil {
			return nil, err
		}
		if isLastLook {
			return nil, fmt.Errorf("ledger-node did not start. Its log is:\n%s", log)
		}
		for line := range bytes.Lines(log) {
			var entry struct{ Msg, RPC, HTTP string }
			if json.Unmarshal(line, &entry) == nil && entry.Msg == "serving" {
				return &Node{Address: entry.RPC, URL: "http://" + entry.HTTP}, nil
			}
		}
	}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
