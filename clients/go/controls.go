package ledger

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"ledger-node/clients/go/logv1"
)

// All nodes support a rules version before it becomes active.
const newestRequiredRules = 6

// confirmRules refuses a request with fields that an older node would silently ignore.
func (c *Client) confirmRules(ctx context.Context, deadline time.Time, request proto.Message) *Error {
	known := c.nodes.rulesVersion.Load()
	if known >= newestRequiredRules {
		return nil
	}
	required := requiredRules(request.ProtoReflect())
	if known >= required {
		return nil
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	p, response := plan{method: logv1.Log_GetServers_FullMethodName}, new(logv1.GetServersResponse)
	if err := c.retry(ctx, p, new(attempts), &logv1.GetServersRequest{ConfirmRules: true}, response); err != nil {
		return err
	}
	if response.RulesVersion < required {
		return newError(codes.FailedPrecondition, ReasonRulesTooOld,
			"Older nodes would ignore some fields of this request, so it was not sent. Upgrade all nodes.")
	}
	c.nodes.rulesReported(response.RulesVersion)
	return nil
}

// requiredRules returns the rules version that a request needs, or 0.
func requiredRules(message protoreflect.Message) (version uint32) {
	for field, value := range message.Range {
		version = max(version, rulesOfField(field, value))
		switch {
		case field.Message() == nil || field.IsMap():
		case field.IsList():
			for i := range value.List().Len() {
				version = max(version, requiredRules(value.List().Get(i).Message()))
			}
		default:
			version = max(version, requiredRules(value.Message()))
		}
	}
	return version
}

func rulesOfField(field protoreflect.FieldDescriptor, value protoreflect.Value) uint32 {
	if field.ParentFile().Package() != "ledger.v1" {
		return 0
	}
	switch field.Name() {
	case "force", "return_balances", "frozen", "spending_limits", "overdrawn", "keep", "posted_less_holds_gte":
		return 5
	case "locked":
		return 6
	case "divide":
		if value.String() != "proportional" {
			return 6
		}
	}
	switch field.FullName() {
	case "ledger.v1.SendDestination.max":
		return 5
	case "ledger.v1.FollowUpRequest.share":
		return 6
	}
	return 0
}
