package ledger

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
)

// TokenSource returns the current access token. It is called up to once a second, and again after a node has rejected
// the token, so it should cache a token that is expensive to get. Calls never overlap.
type TokenSource func(context.Context) (string, error)

// StaticToken is the source of a token that never changes, such as an access key.
func StaticToken(token string) TokenSource {
	return func(context.Context) (string, error) { return token, nil }
}

// TokenFile is the source of a token in a file that another program renews.
func TokenFile(path string) TokenSource {
	return func(context.Context) (string, error) {
		content, err := os.ReadFile(path)
		return strings.TrimSpace(string(content)), err
	}
}

type tokenCache struct {
	source TokenSource
	// A node extends the open streams of a session when any call of that session has a newer token.
	session  string
	rejected atomic.Bool

	lock   chan struct{} // Unlike with a mutex, a cancelled call can stop waiting.
	token  string
	readAt time.Time
}

func newTokenCache(source TokenSource) *tokenCache {
	return &tokenCache{source: source, session: NewID(), lock: make(chan struct{}, 1)}
}

// attach adds the access token to the metadata of a call.
func (t *tokenCache) attach(ctx context.Context) (context.Context, *Error) {
	if t.source == nil {
		return ctx, nil
	}
	token, err := t.current(ctx)
	if err != nil {
		return nil, newError(codes.Unavailable, ReasonNotConnected, "There is no access token: %w.", err)
	}
	return metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+token, "ledger-session", t.session), nil
}

func (t *tokenCache) current(ctx context.Context) (string, error) {
	select {
	case t.lock <- struct{}{}:
		defer func() { <-t.lock }()
	case <-ctx.Done():
		return "", ctx.Err()
	}
	if t.rejected.Swap(false) {
		t.readAt = time.Time{}
	}
	if time.Since(t.readAt) < time.Second {
		return t.token, nil
	}
	token, err := t.source(ctx)
	if err != nil {
		return "", err
	}
	if token == "" || strings.ContainsFunc(token, func(r rune) bool { return r < '!' || r > '~' }) {
		return "", errors.New("it is empty, or contains invalid characters, such as spaces")
	}
	t.token, t.readAt = token, time.Now()
	return token, nil
}
