package ledger

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

type stubConn struct{ client *Client }

func (s stubConn) Invoke(ctx context.Context, method string, request, response any, _ ...grpc.CallOption) error {
	return s.client.invoke(ctx, plan{method: method, kind: once}, request.(proto.Message), response.(proto.Message))
}

func (s stubConn) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, options ...grpc.CallOption) (grpc.ClientStream, error) {
	l, err := s.client.nodes.pick(ctx, s.client.deadline(ctx), true, nil)
	if err != nil {
		return nil, err
	}
	stream, failure := l.NewStream(ctx, desc, method, options...)
	if failure != nil {
		return nil, failure
	}
	return stubStream{stream, s.client}, nil
}

type stubStream struct {
	grpc.ClientStream
	client *Client
}

func (s stubStream) SendMsg(request any) error {
	if err := s.client.confirmRules(s.Context(), s.client.deadline(s.Context()), request.(proto.Message)); err != nil {
		return err
	}
	return s.ClientStream.SendMsg(request)
}
