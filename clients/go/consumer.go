package ledger

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"ledger-node/clients/go/logv1"
)

const (
	defaultProcessingTimeoutMs = 30_000
	maxProcessingTimeoutMs     = 86_400_000
	// leaveTimeout is the time allowed for committing the final positions.
	leaveTimeout = 3 * time.Second
	// reportPause lets the positions of many records share one message.
	reportPause = 10 * time.Millisecond
	// Reading pauses at this many records.
	maxWaitingRecords = 4000
)

// Join makes this program a member of a named consumer, whose members share the partitions of a stream. The request is
// the first message of JoinConsumer: set Consumer and, except for the ledger's log, Stream. Start or StartTime says
// where a new consumer begins.
//
// A record counts as processed when handle returns nil. Other records are delivered again, so a record can arrive
// twice but is never skipped. Join rejoins after a lost connection. When the context ends or handle fails, Join commits
// the positions and returns that error.
func (c *Client) Join(ctx context.Context, request *logv1.JoinConsumerRequest, handle func(Record) error) error {
	timeoutMs := uint32(defaultProcessingTimeoutMs)
	var handlerErr error
	hasJoined := false
	err := c.resume(ctx, func(l *link) (bool, error) {
		// The stream outlives the context, so that the member can still report its last record.
		streamCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
		defer cancel()
		stream, err := logv1.NewLogClient(l).JoinConsumer(streamCtx)
		if err != nil {
			return false, err
		}
		first := proto.CloneOf(request)
		first.ConfirmsAssignments, first.ProcessingTimeoutMs = true, cmp.Or(request.ProcessingTimeoutMs, timeoutMs)
		// The consumer exists by now, unless its stream was deleted and created again. The first start would skip the first
		// records of the new stream.
		if hasJoined && first.Stream != "" {
			first.Start, first.StartTime = "", nil
		}
		m := &member{stream: stream, arrived: newSignal(), taken: newSignal(), progressed: newSignal(), done: map[uint32]uint64{}}
		var calls sync.WaitGroup
		calls.Go(func() { m.receive(streamCtx) })
		calls.Go(func() { m.report(first) })
		handlerErr, err = m.process(ctx, handle)
		defer time.AfterFunc(leaveTimeout, cancel).Stop()
		calls.Wait()
		hasJoined = hasJoined || isAccepted(stream)
		if err != nil && fromGRPC(err).Reason == ReasonConsumerStalled {
			slog.WarnContext(ctx, fromGRPC(err).Message, "consumer", request.Consumer)
			// Otherwise, a handler that always needs more than the default would get the same records forever.
			timeoutMs = min(2*timeoutMs, maxProcessingTimeoutMs)
		}
		return isAccepted(stream), err
	})
	if handlerErr != nil {
		return handlerErr
	}
	return err
}

// A member reads responses as they arrive, so that a revocation takes effect before the records sent ahead of it.
type member struct {
	stream                     logv1.Log_JoinConsumerClient
	arrived, taken, progressed signal

	mu                  sync.Mutex
	records             waitingRecords
	assigned, confirmed uint32
	done                map[uint32]uint64
	isLeaving           bool
	err                 error
}

// process calls handle until it fails or the stream or the context ends, and then starts to leave.
func (m *member) process(ctx context.Context, handle func(Record) error) (handlerErr, streamErr error) {
	defer m.progress(func() { m.isLeaving, m.records = true, waitingRecords{} })
	for ctx.Err() == nil {
		record, err := m.take()
		if err != nil {
			return nil, err
		}
		if record.Record == nil {
			select {
			case <-m.arrived:
			case <-ctx.Done():
			}
			continue
		}
		next := record.Offset + 1
		if err := handle(record); err != nil {
			return err, nil
		}
		m.progress(func() { m.done[record.Partition] = next })
	}
	return nil, ctx.Err()
}

func (m *member) progress(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
	m.progressed.notify()
	m.taken.notify()
}

// take returns the next record, if there is one. No record is being processed now, so it also confirms the assignment.
func (m *member) take() (Record, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.confirmed != m.assigned {
		m.confirmed = m.assigned
		m.progressed.notify()
	}
	return m.records.take(), m.err
}

func (m *member) receive(ctx context.Context) {
	for {
		response, err := m.stream.Recv()
		m.store(response, err)
		if err != nil {
			return
		}
		for m.isFull() {
			select {
			case <-m.taken:
			case <-ctx.Done():
				return
			}
		}
	}
}

func (m *member) isFull() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.records.count >= maxWaitingRecords
}

func (m *member) store(response *logv1.JoinConsumerResponse, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	defer m.arrived.notify()
	switch {
	case err != nil || m.isLeaving:
		m.err = err
	case response.Record != nil:
		m.records.add(Record{response.Record, response.Partition})
	default:
		m.assigned = response.AssignmentNumber
		kept := map[uint32]bool{}
		for _, position := range response.Assigned {
			kept[position.Partition] = true
		}
		m.records.keep(kept)
	}
}

// waitingRecords lets the partitions take turns, so that the backlog of one does not delay the others.
type waitingRecords struct {
	queues map[uint32][]Record
	// turns lists the partitions that have records.
	turns []uint32
	count int
}

func (w *waitingRecords) add(record Record) {
	if w.queues == nil {
		w.queues = map[uint32][]Record{}
	}
	if len(w.queues[record.Partition]) == 0 {
		w.turns = append(w.turns, record.Partition)
	}
	w.queues[record.Partition] = append(w.queues[record.Partition], record)
	w.count++
}

// take returns the zero value if no record is waiting.
func (w *waitingRecords) take() (record Record) {
	if w.count == 0 {
		return record
	}
	partition := w.turns[0]
	queue := w.queues[partition]
	record, queue[0] = queue[0], Record{}
	w.queues[partition], w.turns = queue[1:], w.turns[1:]
	if len(queue) > 1 {
		w.turns = append(w.turns, partition)
	}
	w.count--
	return record
}

func (w *waitingRecords) keep(partitions map[uint32]bool) {
	w.turns = slices.DeleteFunc(w.turns, func(partition uint32) bool { return !partitions[partition] })
	for partition, queue := range w.queues {
		if !partitions[partition] {
			w.count -= len(queue)
			delete(w.queues, partition)
		}
	}
}

// report sends all requests of the stream. If sending fails, receive gets the error.
func (m *member) report(request *logv1.JoinConsumerRequest) {
	for isLast := false; m.stream.Send(request) == nil; {
		if isLast {
			_ = m.stream.CloseSend() // It always returns nil.
			return
		}
		time.Sleep(reportPause)
		<-m.progressed
		m.mu.Lock()
		request, isLast = &logv1.JoinConsumerRequest{ConfirmedAssignment: m.confirmed}, m.isLeaving
		for partition, next := range m.done {
			request.Done = append(request.Done, &logv1.PartitionPosition{Partition: partition, NextOffset: next})
		}
		clear(m.done)
		m.mu.Unlock()
	}
}
