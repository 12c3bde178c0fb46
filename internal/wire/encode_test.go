package wire

import (
	"context"
	"net"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestOverlongFields: an error message is shortened, and any other field closes the connection. No damaged frame is sent.
func TestOverlongFields(t *testing.T) {
	long := strings.Repeat("é", MaxString)
	handlers := map[string]func(kmsg.Response) Handler{
		"at once": func(resp kmsg.Response) Handler {
			return HandlerFunc(func(_ context.Context, _ *Request, reply func(Reply)) { reply(Reply{Body: resp}) })
		},
		"serial": func(resp kmsg.Response) Handler {
			return Serial(func(context.Context, *Request) (kmsg.Response, error) { return resp, nil })
		},
	}
	ask := func(t *testing.T, h Handler, version int16) ([]byte, error) {
		c := newRig(t, Default(), nil, API{Key: int16(kmsg.CreateTopics), Max: 7, Handler: h}).dial()
		mustSend(t, c, request(kmsg.NewPtrCreateTopicsRequest(), version, 1))
		_, body, err := answer(c)
		return body, err
	}
	for name, handler := range handlers {
		for version, tags := range map[int16]int{4: 0, 7: 1} {
			quoting := kmsg.CreateTopicsResponseTopic{Topic: "t", ErrorCode: 17, ErrorMessage: new("the topic " + long + " is invalid.")}
			body, err := ask(t, handler(&kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{{}, quoting}}), version)
			if err != nil {
				t.Fatalf("%s, version %d: %v", name, version, err)
			}
			got := kmsg.CreateTopicsResponse{Version: version}
			if err := got.ReadFrom(body[tags:]); err != nil {
				t.Fatalf("%s, version %d: %v", name, version, err)
			}
			said := *got.Topics[1].ErrorMessage
			if !strings.HasPrefix(said, "the topic é") || !strings.HasSuffix(said, "é is invalid.") || !utf8.ValidString(said) {
				t.Errorf("%s, version %d: the message is %q", name, version, said)
			}
			if body, err := ask(t, handler(&kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{{Topic: long}}}), version); err == nil {
				t.Errorf("%s, version %d: a long name is answered with %d bytes", name, version, len(body))
			}
		}
	}
	failed := SerialReply(func(context.Context, *Request) (Reply, error) { return Reply{Gathered: net.Buffers{nil}}, nil })
	if body, err := ask(t, failed, 4); err == nil {
		t.Errorf("a handler that could not encode its response has answered with %d bytes", len(body))
	}
}

func TestAMessageWithoutFieldsIsEncoded(t *testing.T) {
	if encoded, err := Append(nil, &kmsg.ListGroupsRequest{}); err != nil || len(encoded) != 0 {
		t.Errorf("%x, %v", encoded, err)
	}
}
