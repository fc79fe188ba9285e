package ledger

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"ledger-node/clients/go/logv1"
)

// A fieldRule is the rules version that a field needs. All nodes support a version before it becomes active.
type fieldRule struct {
	name    protoreflect.FullName
	version uint32
	// unless is a value that means the same as omitting the field, or empty if there is none.
	unless string
}

// A valueRule is a value that needs a later rules version than its field.
type valueRule struct {
	name    protoreflect.FullName
	value   string
	version uint32
}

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
			"Older nodes would ignore some fields of this request, so it was not sent. "+
				"Upgrade all nodes, and raise their --max-rules-version if they have one.")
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
	name := field.FullName()
	for _, rule := range valueRules {
		if rule.name == name && rule.value == value.String() {
			return rule.version
		}
	}
	for _, rule := range fieldRules {
		if rule.name == name && (rule.unless == "" || rule.unless != value.String()) {
			return rule.version
		}
	}
	return 0
}
