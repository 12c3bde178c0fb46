package fetch

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// Refusal answers Fetch at an agent without the role fetch, in the versions of Handler.
//
// Every partition gets TOPIC_AUTHORIZATION_FAILED (29), the only code that clients report as a clear error. The answer is
// delayed by min(max_wait, 500 ms), because some clients ask again at once.
type Refusal struct {
	Group string
	Roles []string
	Log   *slog.Logger // gets one line a minute for each client; may be nil
}

// API registers the refusal, in the same versions as the function API.
func (f Refusal) API() wire.API {
	log := f.Log
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	return wire.FetchAPI(&refuser{group: f.Group, roles: strings.Join(f.Roles, ","), rate: wire.NewRateLog(log, time.Minute)})
}

type refuser struct {
	group, roles string
	rate         *wire.RateLog
}

// Serve refuses every partition after a delay.
func (f *refuser) Serve(_ context.Context, r *wire.Request, reply func(wire.Reply)) {
	req, ok := r.Body.(*kmsg.FetchRequest)
	if !ok {
		reply(wire.Reply{Close: true})
		return
	}
	f.rate.Warn(r.ClientID+" "+remote(r), "fetch refused: agents of this group do not serve records",
		"client_id", r.ClientID, "remote", remote(r), "group", f.group, "roles", f.roles)
	resp := refusal(req)
	hold := min(max(0, time.Duration(req.MaxWaitMillis)*time.Millisecond), errorHold)
	time.AfterFunc(hold, func() { reply(wire.Reply{Gathered: resp.encode()}) })
}

// refusal returns code 29 for every partition of a request.
func refusal(req *kmsg.FetchRequest) *response {
	resp := &response{version: req.Version, committed: req.IsolationLevel != 0}
	if req.Version >= 7 && req.SessionEpoch > epochInitial {
		resp.code = kafka.FetchSessionIDNotFound // another agent started the session
		return resp
	}
	for _, w := range wantsOf(req) {
		resp.parts = append(resp.parts, answered{ref: w.ref, code: kafka.TopicAuthorizationFailed, high: topic.NoOffset, logStart: topic.NoOffset})
	}
	return resp
}

// ShareAPIs registers the refusal for ShareFetch and ShareAcknowledge. It opens no session.
func (f Refusal) ShareAPIs() []wire.API {
	return wire.ShareAPIs(wire.HandlerFunc(func(_ context.Context, r *wire.Request, reply func(wire.Reply)) {
		_, fetches := r.Body.(*kmsg.ShareFetchRequest)
		resp := shareResponse{fetches: fetches, version: r.Version}
		var req shareRequest
		if req, resp.code, resp.reason = parseShare(r.Body); resp.code == 0 && (req.epoch != epochInitial || !fetches) {
			resp.code = kafka.ShareSessionNotFound
		}
		if resp.code == 0 {
			why := "agents of group " + f.Group + " do not serve records"
			r.Refused(req.group, kafka.TopicAuthorizationFailed, why)
			resp.parts = req.named
			for _, p := range resp.parts {
				p.code, p.reason = kafka.TopicAuthorizationFailed, why
			}
		}
		time.AfterFunc(min(req.maxWait, errorHold), func() { reply(wire.Reply{Gathered: resp.encode()}) })
	}))
}
