package ledger

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/genproto/googleapis/rpc/code"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	statuspb "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"ledger-node/clients/go/ledgerv1"
)

// Result says why the ledger refused a request. Test for one with errors.Is(err, ResultInsufficientFunds).
type Result string

func (r Result) Error() string { return string(r) }

// Reason says why a call got no decision. Test for one with errors.Is(err, ReasonOutcomeUnknown).
type Reason string

func (r Reason) Error() string { return string(r) }

// Refusal is the ledger's decision against a request.
type Refusal struct {
	Result  Result
	Message string
	// ID is the id of the transfer or transaction, the name of the account, or the code of the ledger.
	ID string
	// Index is the position of the refused item in a transaction or list.
	Index int
	// Replayed is true if an earlier request with this id was refused.
	Replayed bool
}

func (r *Refusal) Error() string { return fmt.Sprintf("%s: %s (%s)", r.Result, r.Message, r.ID) }

// Is reports whether the target is this refusal's result.
func (r *Refusal) Is(target error) bool { return target == r.Result }

// Error is the failure of a call. A write had no effect unless [errors.Is] matches it with [ReasonOutcomeUnknown].
type Error struct {
	Code    codes.Code
	Reason  Reason
	Message string
	// ID is the id of the transfer or transaction, even if the client generated it. Resending with it is safe.
	ID string
	// Details has machine-readable values, such as first_offset.
	Details map[string]string
	// RetryAfter is the delay that the server asked for, or zero.
	RetryAfter time.Duration

	cause      error
	fromServer bool
	// status is the server's own, with its details.
	status *status.Status
}

func (e *Error) Error() string { return fmt.Sprintf("%s: %s", e.Reason, e.Message) }

// Is reports whether the target is this error's reason. A reason that has the name of a result, such as that of reading
// an unknown account, matches this result. A period that is closed but not sealed also matches [ReasonOutcomeUnknown].
func (e *Error) Is(target error) bool {
	return target == e.Reason || target == Result(strings.ToLower(string(e.Reason))) ||
		(target == ReasonOutcomeUnknown && e.hasClosedPeriod())
}

func (e *Error) hasClosedPeriod() bool { return e.Details["period_closed"] == "true" }

// Unwrap returns the cause, such as [context.Canceled].
func (e *Error) Unwrap() error { return e.cause }

// GRPCStatus lets [status.Code] and [status.FromError] read this error.
func (e *Error) GRPCStatus() *status.Status {
	if e.status != nil {
		return e.status
	}
	plain := status.New(e.Code, e.Error())
	if e.Reason == ReasonOutcomeUnknown {
		// A service that returns this error to its own caller must pass on the doubt and the id.
		info := &errdetails.ErrorInfo{Reason: string(e.Reason), Metadata: map[string]string{"id": e.ID}}
		if detailed, err := plain.WithDetails(info); err == nil {
			return detailed
		}
	}
	return plain
}

func (e *Error) mayHaveBeenApplied() bool {
	switch e.Code {
	case codes.Canceled, codes.Unknown, codes.DeadlineExceeded, codes.Aborted, codes.Internal, codes.DataLoss:
		return true
	}
	if e.Reason == ReasonResourceExhausted {
		return e.Details["request_unread"] != "true"
	}
	return e.Reason == ReasonOutcomeUnknown || e.Reason == ReasonConnectionLost || e.Reason == "TRANSFER_UNDER_WAY"
}

// blamesNode reports whether other nodes should be preferred after this error.
func (e *Error) blamesNode() bool {
	return (e.Code == codes.Unavailable || e.Code == codes.DeadlineExceeded) && !e.nodeCannotAnswer() &&
		e.Reason != ReasonProjectionBehind
}

// nodeCannotAnswer reports whether a healthy node lacks what this call needs.
func (e *Error) nodeCannotAnswer() bool {
	switch e.Reason {
	case ReasonStaleRead, ReasonNoProjection, ReasonProjectionPaused, ReasonProjectionFailed:
		return true
	}
	return false
}

func (e *Error) isTemporary() bool {
	// gRPC itself uses ResourceExhausted for an oversized message, and waiting does not help with that.
	return e.Code == codes.Unavailable || e.Code == codes.DeadlineExceeded ||
		(e.Code == codes.ResourceExhausted && e.fromServer)
}

func newError(code codes.Code, reason Reason, format string, args ...any) *Error {
	text := fmt.Errorf(format, args...)
	return &Error{Code: code, Reason: reason, Message: text.Error(), cause: errors.Unwrap(text)}
}

func invalidArgument(format string, args ...any) *Error {
	return newError(codes.InvalidArgument, ReasonInvalidArgument, format, args...)
}

func malformedAnswer(format string, args ...any) *Error {
	return newError(codes.Internal, ReasonMalformedAnswer, format, args...)
}

func overloadedError() *Error {
	err := newError(codes.ResourceExhausted, ReasonOverloaded,
		"The call waited too long behind other writes to be answered in time. Nothing was done; try again.")
	err.RetryAfter = 200 * time.Millisecond
	return err
}

func closedError() *Error {
	return newError(codes.Canceled, ReasonClientClosed, "This client is closed; connect a new one.")
}

func contextError(err error) *Error {
	if errors.Is(err, context.DeadlineExceeded) {
		return newError(codes.DeadlineExceeded, ReasonDeadline, "There was no answer in time: %w.", err)
	}
	return newError(codes.Canceled, ReasonAborted, "The call was ended by its caller: %w.", err)
}

// fromGRPC converts the error of a gRPC call. One without an ErrorInfo comes from the transport or from a proxy.
func fromGRPC(err error) *Error {
	if own, ok := err.(*Error); ok {
		return own
	}
	s := status.Convert(err)
	e := &Error{Code: s.Code(), Reason: Reason(code.Code(s.Code()).String()), Message: s.Message()}
	for _, detail := range s.Details() {
		switch d := detail.(type) {
		case *errdetails.ErrorInfo:
			e.Reason, e.Details, e.fromServer = Reason(d.Reason), d.Metadata, true
		case *errdetails.RetryInfo:
			e.RetryAfter = d.RetryDelay.AsDuration()
		}
	}
	switch {
	case e.fromServer:
		e.status = s
	case e.Code == codes.DeadlineExceeded:
		return contextError(context.DeadlineExceeded)
	// gRPC gives some resets the code of a refusal, such as ResourceExhausted, but the call may have run.
	case strings.Contains(e.Message, "RST_STREAM"):
		e.Code, e.Reason = codes.Unavailable, ReasonConnectionLost
	// A proxy or gRPC itself can also give this code to a response, so only the node's own words rule out a write.
	case e.Code == codes.ResourceExhausted:
		if strings.HasSuffix(e.Message, "The ledger did not read this request.") {
			e.Details = map[string]string{"request_unread": "true"}
		}
	case e.Code == codes.Unavailable || e.mayHaveBeenApplied():
		e.Code, e.Reason = codes.Unavailable, ReasonConnectionLost
	}
	return e
}

func fromEncodedStatus(encoded []byte) *Error {
	var s statuspb.Status
	if err := proto.Unmarshal(encoded, &s); err != nil {
		return malformedAnswer("The server's error cannot be decoded: %w.", err)
	}
	return fromGRPC(status.ErrorProto(&s))
}

// refusalOf returns nil if the item succeeded.
func refusalOf(item *ledgerv1.ItemResult, id string, index int) error {
	if item.GetResult() == "ok" {
		return nil
	}
	return &Refusal{Result(item.GetResult()), item.GetMessage(), id, index, item.GetReplayed()}
}
