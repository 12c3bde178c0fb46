package clientmetrics

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// GetTelemetrySubscriptions, key 71, and PushTelemetry, key 72, version 0. The agent answers both itself. As in Kafka they need no ACL,
// and a client that asks or pushes before its interval has passed gets THROTTLING_QUOTA_EXCEEDED (89).
//
// The agent remembers a client only for its connection. The id of a subscription is a hash of its content, so a client can go on
// pushing to another agent.

// receiver answers the two requests.
type receiver struct {
	subscriptions func() *Subscriptions
	sums          *sums
	decoding      chan struct{} // holds a token while a push is decoded
	pushes        *prometheus.CounterVec
}

// APIs returns the two requests, and registers the metrics. subscriptions returns the current ones.
func APIs(subscriptions func() *Subscriptions, reg prometheus.Registerer) ([]wire.API, error) {
	rc := newReceiver(subscriptions)
	if err := errors.Join(reg.Register(rc.sums), reg.Register(rc.sums.dropped), reg.Register(rc.pushes)); err != nil {
		return nil, fmt.Errorf("register the metrics of clients: %w", err)
	}
	return []wire.API{
		{Key: kafka.KeyGetTelemetrySubscriptions, Handler: wire.Serial(func(_ context.Context, r *wire.Request) (kmsg.Response, error) {
			req := r.Body.(*kmsg.GetTelemetrySubscriptionsRequest)
			instance := req.ClientInstanceID
			if instance == [16]byte{} {
				rand.Read(instance[:])
			}
			return rc.clientOf(r, instance).subscribe(time.Now()), nil
		})},
		{Key: kafka.KeyPushTelemetry, Handler: wire.Serial(rc.servePush)},
	}, nil
}

func newReceiver(subscriptions func() *Subscriptions) *receiver {
	rc := &receiver{
		subscriptions: subscriptions, decoding: make(chan struct{}, 1),
		sums: &sums{series: map[seriesKey]*series{}, latest: map[*client]gauges{}, dropped: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "isthmus_client_dropped_total", Help: "Metrics of Kafka clients that were left out: invalid, or over a limit.",
		}, []string{"reason"})},
		pushes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "isthmus_client_pushes_total", Help: "Pushes of metrics by Kafka clients: ok or refused.",
		}, []string{"result"}),
	}
	rc.sums.dropped.WithLabelValues("invalid")
	rc.sums.dropped.WithLabelValues("limit")
	rc.pushes.WithLabelValues("ok")
	rc.pushes.WithLabelValues("refused")
	return rc
}

// client is the client of one connection. Its requests are answered one at a time.
type client struct {
	instance [16]byte
	version  uint64 // of the subscriptions from which the next three come
	prefixes []string
	interval time.Duration
	id       int32

	asked, pushed time.Time
	mustAsk       bool // the last push failed in a way that makes clients ask again
	ended         bool // it has sent its last push
}

type clientKey struct{}

// clientOf returns the client of a request. It starts anew with another instance id or other subscriptions.
func (rc *receiver) clientOf(r *wire.Request, instance [16]byte) *client {
	all := rc.subscriptions()
	c, known := r.Conn.Value(clientKey{}).(*client)
	if !known {
		c = &client{}
		r.Conn.SetValue(clientKey{}, c)
		r.Conn.AtEnd(func() { rc.sums.forget(c) })
	}
	if !known || c.instance != instance || c.version != all.Version {
		software, version := r.Conn.Software()
		*c = newClient(all, instance, identity{"", r.ClientID, software, version, r.Conn.RemoteHost(), r.Conn.RemotePort()})
	}
	return c
}

func newClient(all *Subscriptions, instance [16]byte, who identity) client {
	who[0] = base64.RawURLEncoding.EncodeToString(instance[:])
	c := client{instance: instance, version: all.Version}
	c.prefixes, c.interval = all.of(who)
	c.id = int32(crc32.ChecksumIEEE(fmt.Appendf(nil, "%x%q%d", instance, c.prefixes, c.interval)))
	return c
}

// codecs are the accepted kinds of compression, the best first.
var codecs = []int8{record.CodecZstd, record.CodecLZ4, record.CodecGzip, record.CodecSnappy}

func (c *client) subscribe(now time.Time) *kmsg.GetTelemetrySubscriptionsResponse {
	resp := kmsg.NewPtrGetTelemetrySubscriptionsResponse()
	if min(now.Sub(c.asked), now.Sub(c.pushed)) < c.interval && !c.mustAsk {
		resp.ErrorCode = kafka.ThrottlingQuotaExceeded
		return resp
	}
	c.asked, c.mustAsk = now, false
	resp.ClientInstanceID, resp.SubscriptionID, resp.RequestedMetrics = c.instance, c.id, c.prefixes
	resp.AcceptedCompressionTypes, resp.TelemetryMaxBytes = codecs, MaxBytes
	resp.PushIntervalMillis, resp.DeltaTemporality = int32(c.interval.Milliseconds()), true
	return resp
}

// admit returns the code with which a push is refused, or 0. The first push after a subscription may come at any time, because clients
// add jitter to it.
func (c *client) admit(req *kmsg.PushTelemetryRequest, now time.Time) (code int16) {
	due := c.asked.After(c.pushed) || now.Sub(c.pushed) >= c.interval
	if due {
		c.pushed = now
	}
	switch {
	case c.ended:
		return kafka.InvalidRequest
	case !due && !req.Terminating:
		code = kafka.ThrottlingQuotaExceeded
	case req.SubscriptionID != c.id:
		code = kafka.UnknownSubscriptionID
	case req.CompressionType != 0 && !slices.Contains(codecs, req.CompressionType):
		code = kafka.UnsupportedCompressionType
	case len(req.Metrics) > MaxBytes:
		code = kafka.TelemetryTooLarge
	}
	c.ended, c.mustAsk = req.Terminating, code == kafka.UnknownSubscriptionID || code == kafka.UnsupportedCompressionType
	return code
}

func (rc *receiver) servePush(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
	req, resp := r.Body.(*kmsg.PushTelemetryRequest), kmsg.NewPtrPushTelemetryResponse()
	if req.ClientInstanceID == [16]byte{} || req.ClientInstanceID == [16]byte{15: 1} { // Kafka reserves these two
		resp.ErrorCode = kafka.InvalidRequest
	} else {
		software, _ := r.Conn.Software()
		c := rc.clientOf(r, req.ClientInstanceID)
		var err error
		if resp.ErrorCode, err = rc.push(ctx, c, cmp.Or(software, "unknown"), req); err != nil {
			r.Refused("client metrics", resp.ErrorCode, err.Error())
		}
		if ctx.Err() != nil { // the connection has ended meanwhile
			rc.sums.forget(c)
		}
	}
	result := "ok"
	if resp.ErrorCode != 0 {
		result = "refused"
	}
	rc.pushes.WithLabelValues(result).Inc()
	return resp, nil
}

// push adds a client's metrics to the sums, or returns the code that refuses them. The error says why they can't be read.
func (rc *receiver) push(ctx context.Context, c *client, software string, req *kmsg.PushTelemetryRequest) (int16, error) {
	now := time.Now()
	if code := c.admit(req, now); code != 0 || len(req.Metrics) == 0 || len(c.prefixes) == 0 {
		return code, nil
	}
	select {
	case rc.decoding <- struct{}{}:
		defer func() { <-rc.decoding }()
	case <-ctx.Done():
		return kafka.ThrottlingQuotaExceeded, nil
	}
	samples, invalid, err := decode(req.Metrics, req.CompressionType, c.prefixes)
	if err != nil {
		return codeOf(err), err
	}
	rc.sums.dropped.WithLabelValues("invalid").Add(float64(invalid))
	// A client with a short interval may be late by more than that, as in a pause of its garbage collector.
	rc.sums.add(c, software, samples, now, now.Add(max(3*c.interval, time.Minute)))
	return 0, nil
}
