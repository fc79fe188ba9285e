package ledger

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"ledger-node/clients/go/logv1"
)

// rulesWithControls is the first rules version with the controls. All nodes support a version before it becomes active.
const rulesWithControls = 5

// confirmControls refuses a request with fields that an older node would silently ignore.
func (c *Client) confirmControls(ctx context.Context, deadline time.Time, request proto.Message) *Error {
	if c.nodes.knowsControls.Load() || !hasControls(request.ProtoReflect()) {
		return nil
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	p, response := plan{method: logv1.Log_GetServers_FullMethodName}, new(logv1.GetServersResponse)
	if err := c.retry(ctx, p, new(attempts), &logv1.GetServersRequest{ConfirmRules: true}, response); err != nil {
		return err
	}
	if response.RulesVersion < rulesWithControls {
		return newError(codes.FailedPrecondition, ReasonRulesTooOld,
			"Older nodes would ignore the controls in this request, so it was not sent. Upgrade all nodes.")
	}
	c.nodes.knowsControls.Store(true)
	return nil
}

func hasControls(message protoreflect.Message) bool {
	for field, value := range message.Range {
		switch {
		case isControl(field):
			return true
		case field.Message() == nil || field.IsMap():
		case field.IsList():
			for i := range value.List().Len() {
				if hasControls(value.List().Get(i).Message()) {
					return true
				}
			}
		case hasControls(value.Message()):
			return true
		}
	}
	return false
}

func isControl(field protoreflect.FieldDescriptor) bool {
	switch field.Name() {
	case "force", "return_balances", "frozen", "spending_limits", "overdrawn", "keep", "posted_less_holds_gte":
		return field.ParentFile().Package() == "ledger.v1"
	}
	return field.FullName() == "ledger.v1.SendDestination.max"
}
