package server

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"runtime/debug"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/fair"
)

// unary executes a call once, however many copies of it arrive. It converts errors to gRPC's, counts calls, and keeps a panic in one call from
// ending the process.
func (s *service) unary(ctx context.Context, request any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (answer any, err error) {
	method, start := path.Base(info.FullMethod), time.Now()
	if who, unknown := s.callerOf(ctx); unknown == nil { // otherwise the call refuses its caller, or needs none
		ctx, err = fair.With(ctx, queueOf(who)), cmp.Or(s.countCall(who), checkSize(who, method, request))
		s.relays.note(ctx, who.Group)
		s.tellOfPair(ctx, who)
	}
	if err = cmp.Or(s.checkIncarnation(ctx), err, s.checkServed(info.FullMethod)); err == nil {
		answer, err = s.executeOnce(ctx, func(ctx context.Context) (any, error) {
			return s.recoverPanic(method, func() (any, error) { return handle(ctx, request) })
		})
	}
	s.m.callSeconds.WithLabelValues(method).Observe(time.Since(start).Seconds())
	if err == nil {
		s.m.calls.WithLabelValues(method, codes.OK.String()).Inc()
		// Each client calls one of the first two before most others, or calls it often. Other nodes learn from the third who leads.
		if method == "Begin" || method == "Heartbeat" || method == "Meet" {
			s.sendTrailer(ctx, method, nil)
		}
		return answer, nil
	}
	s.countDenied(ctx, method, err)
	st, trailer := toStatus(err)
	s.m.calls.WithLabelValues(method, st.Code().String()).Inc()
	s.sendTrailer(ctx, method, trailer)
	return nil, st.Err()
}

// sendTrailer sends a trailer, and the current moment if this node leads.
func (s *service) sendTrailer(ctx context.Context, method string, trailer metadata.MD) {
	if t := s.term.Load(); t != nil {
		trailer = metadata.Join(trailer, metadata.Pairs(controlpb.MomentTrailer, t.calls.moment()))
	}
	if err := grpc.SetTrailer(ctx, trailer); err != nil {
		s.log.Debug("cannot send trailer", "method", method, "error", err)
	}
}

func (s *service) streaming(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	method := path.Base(info.FullMethod)
	var err error
	if who, unknown := s.callerOf(stream.Context()); unknown == nil && limited(who) {
		stream, err = queuedStream{stream, fair.With(stream.Context(), queueOf(who))}, s.countCall(who)
	}
	if err = cmp.Or(s.checkIncarnation(stream.Context()), err, s.checkServed(info.FullMethod)); err == nil {
		_, err = s.recoverPanic(method, func() (any, error) { return nil, handle(server, stream) })
	}
	if err == nil {
		s.m.calls.WithLabelValues(method, codes.OK.String()).Inc()
		return nil
	}
	s.countDenied(stream.Context(), method, err)
	st, trailer := toStatus(err)
	s.m.calls.WithLabelValues(method, st.Code().String()).Inc()
	if trailer != nil {
		stream.SetTrailer(trailer)
	}
	return st.Err()
}

func (s *service) recoverPanic(method string, work func() (any, error)) (answer any, err error) {
	defer func() {
		if p := recover(); p != nil {
			s.log.Error("call panicked", "method", method, "panic", p, "stack", string(debug.Stack()))
			answer, err = nil, fmt.Errorf("%s: panic: %v", method, p)
		}
	}()
	return work()
}
