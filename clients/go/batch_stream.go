package ledger

import (
	"context"
	"math"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"

	"ledger-node/clients/go/ledgerv1"
	"ledger-node/clients/go/logv1"
)

const (
	// Batches are small, so that the server works on one while the client prepares the next.
	maxBatchCalls = 128
	// A record takes so little work that sharing a commit saves more than that overlap.
	maxBatchRecords = 256
	maxBatchBytes   = 256 << 10
	// A larger request would delay the calls behind it, so it is sent as a unary call.
	maxBatchedRequestBytes = 64 << 10
	// One periodic check of all deadlines is much cheaper than a timer for each call.
	sweepInterval = 50 * time.Millisecond
	unaryFallback = 10 * time.Second
)

// errNotBatched means that the server has certainly not started the call, which should be made as a unary call.
var errNotBatched = newError(codes.Unimplemented, ReasonMethodNotBatched, "The call was not batched.")

type batchedCall struct {
	method   string
	request  []byte
	deadline time.Time
	isSent   bool
	// result receives one value from whoever removes the call from batchStream.pending.
	result chan batchedResult
}

type batchedResult struct {
	response []byte
	err      *Error
	waking   *sync.WaitGroup
}

var batchedCalls = sync.Pool{New: func() any { return &batchedCall{result: make(chan batchedResult, 1)} }}

// A batchStream carries concurrent calls to one node in the messages of one BatchCalls stream.
type batchStream struct {
	link        *link
	wake        signal
	replaceable atomic.Bool
	// waking counts the callers that the latest response has woken, and that have not run yet.
	waking atomic.Pointer[sync.WaitGroup]

	mu sync.Mutex
	// pending has the calls without a result. It is nil once the stream has ended.
	pending map[uint32]*batchedCall
	// The calls from nextToSend up to nextID are queued.
	nextToSend, nextID uint32
	isSweeping         bool
	// notReturned is the number of results in the latest response, less the calls made since.
	notReturned uint32
	allReturned signal
}

func openBatchStream(l *link) *batchStream {
	b := &batchStream{link: l, wake: newSignal(), pending: map[uint32]*batchedCall{}}
	b.waking.Store(new(sync.WaitGroup))
	go func() { b.end(b.run()) }()
	return b
}

func (b *batchStream) call(ctx context.Context, method string, request []byte, deadline time.Time) ([]byte, *Error) {
	call := batchedCalls.Get().(*batchedCall)
	defer batchedCalls.Put(call)
	*call = batchedCall{method: method, request: request, deadline: deadline, result: call.result}
	id, ok := b.enqueue(call)
	if !ok {
		return nil, errNotBatched
	}
	reportQueued(ctx)
	var result batchedResult
	select {
	case result = <-call.result:
	case <-ctx.Done():
		b.mu.Lock()
		b.settleLocked(id, batchedResult{err: contextError(ctx.Err())})
		b.mu.Unlock()
		result = <-call.result
	}
	if result.waking != nil {
		result.waking.Done()
	}
	return result.response, result.err
}

func (b *batchStream) enqueue(call *batchedCall) (uint32, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.pending == nil {
		return 0, false
	}
	id := b.nextID
	b.nextID++
	b.pending[id] = call
	if id == b.nextToSend {
		b.wake.notify()
	}
	if b.notReturned > 0 {
		if b.notReturned--; b.notReturned == 0 {
			b.allReturned.notify()
		}
	}
	if !b.isSweeping {
		b.isSweeping = true
		time.AfterFunc(sweepInterval, b.sweep)
	}
	return id, true
}

func (b *batchStream) settleLocked(id uint32, result batchedResult) {
	if call, ok := b.pending[id]; ok {
		delete(b.pending, id)
		call.result <- result
	}
}

func (b *batchStream) sweep() {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	for id, call := range b.pending {
		if now.After(call.deadline) {
			b.settleLocked(id, batchedResult{err: contextError(context.DeadlineExceeded)})
		}
	}
	if b.isSweeping = len(b.pending) > 0; b.isSweeping {
		time.AfterFunc(sweepInterval, b.sweep)
	}
}

// run returns why the stream ended, and whether the server may have started calls that have no result.
func (b *batchStream) run() (cause *Error, mayHaveStarted bool) {
	ctx, cancel := context.WithCancel(b.link.directory.ctx)
	defer cancel()
	stream, err := ledgerv1.NewLedgerClient(b.link).BatchCalls(ctx)
	if err != nil {
		return fromGRPC(err), false
	}
	go b.send(ctx, stream)
	for isFirst := true; ; isFirst = false {
		response, err := stream.Recv()
		if err != nil {
			cause = fromGRPC(err)
			isRefusal := isFirst && (cause.fromServer || cause.Code == codes.Unimplemented)
			return cause, !isRefusal || cause.mayHaveBeenApplied()
		}
		if response.Leader != "" {
			b.link.directory.leaderNamed(response.Leader)
		}
		b.deliver(response.Results)
		if len(response.ClosingStatus) > 0 {
			cause = fromEncodedStatus(response.ClosingStatus)
			return cause, cause.mayHaveBeenApplied()
		}
	}
}

func (b *batchStream) deliver(results []*ledgerv1.BatchedResult) {
	calls := make([]*batchedCall, len(results))
	waking := new(sync.WaitGroup)
	b.mu.Lock()
	for i, result := range results {
		if calls[i] = b.pending[result.Id]; calls[i] != nil {
			delete(b.pending, result.Id)
			waking.Add(1)
		}
	}
	b.notReturned = uint32(len(results))
	b.mu.Unlock()
	b.waking.Store(waking)
	for i, call := range calls {
		if call == nil {
			continue
		}
		result := batchedResult{response: results[i].Response, waking: waking}
		if len(results[i].Status) > 0 {
			result.err = fromEncodedStatus(results[i].Status)
		}
		call.result <- result
	}
}

func (b *batchStream) end(cause *Error, mayHaveStarted bool) {
	if cause.Code == codes.Unimplemented || cause.Reason == ReasonTooManyStreams {
		time.AfterFunc(unaryFallback, func() { b.replaceable.Store(true) })
	} else {
		b.replaceable.Store(true)
	}
	lost := newError(codes.Unavailable, ReasonConnectionLost, "%s: %s", b.link.name, cause.Message)
	notStarted := errNotBatched
	if cause.Code == codes.Unavailable {
		notStarted = newError(codes.Unavailable, ReasonNotConnected, "%s", lost.Message)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, call := range b.pending {
		if call.isSent && mayHaveStarted {
			call.result <- batchedResult{err: lost}
		} else {
			call.result <- batchedResult{err: notStarted}
		}
	}
	b.pending = nil
}

func (b *batchStream) send(ctx context.Context, stream ledgerv1.Ledger_BatchCallsClient) {
	for {
		select {
		case <-b.wake:
		case <-ctx.Done():
			return
		}
		b.gather()
		if calls := b.takeBatch(); len(calls) > 0 && stream.Send(&ledgerv1.BatchCallsRequest{Calls: calls}) != nil {
			return // Recv reports the error.
		}
	}
}

// gather lets the callers that have just got a result call again, which keeps the batches full. If nearly all of them
// have done so, it waits briefly for the rest, whose batch would otherwise need a commit of its own.
func (b *batchStream) gather() {
	b.waking.Load().Wait()
	runtime.Gosched()
	b.mu.Lock()
	if b.notReturned == 0 || 8*b.notReturned > b.nextID-b.nextToSend {
		b.mu.Unlock()
		return
	}
	allReturned := newSignal()
	b.allReturned = allReturned
	b.mu.Unlock()
	select {
	case <-allReturned:
	case <-time.After(time.Millisecond):
	}
}

func (b *batchStream) takeBatch() []*ledgerv1.BatchedCall {
	b.mu.Lock()
	defer b.mu.Unlock()
	messages := make([]ledgerv1.BatchedCall, min(b.nextID-b.nextToSend, maxBatchRecords))
	batch := make([]*ledgerv1.BatchedCall, 0, len(messages))
	now, bytes, method := time.Now(), 0, ""
	for ; b.nextToSend != b.nextID; b.nextToSend++ {
		call := b.pending[b.nextToSend]
		if call == nil {
			continue
		}
		limit := maxBatchCalls
		if call.method == logv1.Log_Produce_FullMethodName {
			limit = maxBatchRecords
		}
		if len(batch) >= limit || bytes >= maxBatchBytes {
			b.wake.notify()
			break
		}
		message := &messages[len(batch)]
		message.Id, message.Request = b.nextToSend, call.request
		message.TimeoutMs = uint32(min(max(call.deadline.Sub(now).Milliseconds(), 1), math.MaxUint32))
		if call.method != method {
			message.Method, method = call.method, call.method
		}
		call.isSent = true
		bytes += len(call.request)
		batch = append(batch, message)
	}
	return batch
}
