// The driver makes the calls of the shared scenarios. test/languages/driver.ts defines its input and output.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"sync"
	"time"

	ledger "ledger-node/clients/go"
)

type request struct {
	N                                               int
	Call, Client, After                             string
	Addresses                                       []string
	CaFile, CertFile, KeyFile, TokenFile, ClusterID string
	TimeoutMs, AttemptTimeoutMs, DelayMs            time.Duration
	ID, Of, From, To, Fee, Amount, Account, Ledger  string
	Stream, Consumer, Value, Start, FailAt, Prefix  string
	Accounts                                        []string
	Labels                                          map[string]string
	Pending, Unlimited, OwnWrites                   bool
	Force, ReturnBalances, Overdrawn                bool
	Frozen, Keep, Max, Floor, DailyLimit            *string
	Share, Divide, Backup, UpTo                     *string
	Locked, Grants, Unswept                         *bool
	NewestFirst                                     bool
	Partitions                                      uint32
	Priority                                        *uint32
	RetentionMs, ExpiresAt                          uint64
}

type object = map[string]any

type session struct {
	*ledger.Client
	ctx    context.Context
	cancel context.CancelFunc
	// Each call holds a read lock, so that closing can wait for the members of consumers to leave.
	calls sync.RWMutex
}

var (
	sessions sync.Map
	output   = log.New(os.Stdout, "", 0)
)

func main() {
	for input := json.NewDecoder(os.Stdin); ; {
		var r request
		if err := input.Decode(&r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		go func() { r.reply("answer", answerOf(r.run())) }()
	}
}

func (r request) reply(key string, value any) {
	line, err := json.Marshal(object{"n": r.N, key: value})
	if err != nil {
		log.Fatal(err)
	}
	output.Print(string(line))
}

func answerOf(answer object, err error) object {
	var refusal *ledger.Refusal
	var failure *ledger.Error
	switch {
	case errors.As(err, &refusal):
		return object{"refused": string(refusal.Result), "index": refusal.Index}
	case errors.Is(err, context.Canceled), errors.Is(err, errHandler):
	case errors.As(err, &failure):
		return object{"error": string(failure.Reason), "message": failure.Message, "id": failure.ID}
	case err != nil:
		log.Fatal(err)
	case answer != nil:
		return answer
	}
	return object{}
}

func (r request) run() (object, error) {
	if r.Call == "connect" {
		return nil, r.connect()
	}
	found, _ := sessions.Load(r.Client)
	s := found.(*session)
	if r.Call == "close" {
		s.cancel()
		s.calls.Lock()
		defer s.calls.Unlock()
		s.Close()
		return nil, nil
	}
	s.calls.RLock()
	defer s.calls.RUnlock()
	return r.write(s.ctx, s.Client)
}

func (r request) connect() (err error) {
	config := ledger.Config{Addresses: r.Addresses, ClusterID: r.ClusterID, Timeout: r.TimeoutMs * time.Millisecond}
	config.AttemptTimeout = r.AttemptTimeoutMs * time.Millisecond
	if r.CaFile != "" {
		authority, err := os.ReadFile(r.CaFile)
		if err != nil {
			return err
		}
		config.TLS = &tls.Config{RootCAs: x509.NewCertPool()}
		config.TLS.RootCAs.AppendCertsFromPEM(authority)
	}
	if r.TokenFile != "" {
		config.AccessToken = ledger.TokenFile(r.TokenFile)
	}
	if r.CertFile != "" {
		pair, err := tls.LoadX509KeyPair(r.CertFile, r.KeyFile)
		if err != nil {
			return err
		}
		config.TLS.Certificates = []tls.Certificate{pair}
	}
	s := new(session)
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.Client, err = ledger.Connect(s.ctx, config)
	sessions.Store(r.Client, s)
	return err
}
