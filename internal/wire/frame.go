package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A frame is a big-endian int32 length and that many bytes, which begin with
//
//	int16 key, int16 version, int32 correlation id      always
//	nullable string client id                           unless key 7 version 0
//	tags                                                for flexible versions (header version 2)
//
// and end with the request's body.
const (
	headMin   = 8  // key, version, correlation id
	parseCost = 40 // the most memory that one encoded byte can take when decoded (empty strings, tags), in bytes
)

var (
	errHead   = errors.New("truncated request header")
	errBody   = errors.New("malformed request body")
	errTagged = errors.New("malformed tags in request header")
)

// head is the fixed part of a request's header.
type head struct {
	key, version int16
	correlation  int32
}

func parseHead(b []byte) head {
	return head{
		key:         int16(binary.BigEndian.Uint16(b)),
		version:     int16(binary.BigEndian.Uint16(b[2:])),
		correlation: int32(binary.BigEndian.Uint32(b[4:])),
	}
}

// checkLength returns the length of a frame, or an error if the frame must not be read. A peer that doesn't speak
// Kafka sends something else in these four bytes, so the error names TLS and HTTP where it can.
func checkLength(length []byte, limit int) (int, error) {
	n := int32(binary.BigEndian.Uint32(length))
	if n >= headMin && int(n) <= limit {
		return int(n), nil
	}
	switch {
	case length[0] == 0x16 && length[1] == 3:
		return 0, errors.New("the client uses TLS, this listener does not: set security.protocol=PLAINTEXT in the client, or give the listener a certificate")
	case isHTTP(string(length)):
		return 0, errors.New("the client sent HTTP to the Kafka listener: health, metrics and pages are at the HTTP address")
	case n < 0:
		return 0, fmt.Errorf("negative frame length %d", n)
	case n < headMin:
		return 0, fmt.Errorf("frame of %d bytes is too short for a request header", n)
	}
	return 0, fmt.Errorf("frame of %d bytes is over the limit of %d", n, limit)
}

func isHTTP(s string) bool {
	switch s {
	case "GET ", "POST", "PUT ", "HEAD", "DELE", "OPTI", "PATC", "CONN", "TRAC", "PRI ":
		return true
	}
	return false
}

// parseRequest decodes a frame. The caller has checked that its key and version are served. Byte slices in the body
// point into frame.
func parseRequest(frame []byte) (*Request, error) {
	if len(frame) < headMin {
		return nil, errHead
	}
	h := parseHead(frame)
	body := kmsg.RequestForKey(h.key)
	if body == nil || h.version < 0 || h.version > body.MaxVersion() {
		return nil, fmt.Errorf("unknown request key %d version %d", h.key, h.version)
	}
	body.SetVersion(h.version)
	rd := kbin.Reader{Src: frame[headMin:]}
	clientID := rd.NullableString()
	if rd.Complete() != nil {
		return nil, errHead
	}
	if body.IsFlexible() {
		if kmsg.SkipTags(&rd); rd.Complete() != nil {
			return nil, errTagged
		}
	}
	if err := checkProduce(h, rd.Src); err != nil {
		return nil, err
	}
	if err := body.ReadFrom(rd.Src); err != nil {
		return nil, fmt.Errorf("%w: %w", errBody, err)
	}
	if err := CheckSize(body, len(frame)); err != nil {
		return nil, fmt.Errorf("%w: %w", errBody, err)
	}
	r := &Request{Key: h.key, Version: h.version, CorrelationID: h.correlation, Body: body, Size: len(frame)}
	if clientID != nil {
		r.ClientID = *clientID
	}
	return r, nil
}

// checkProduce limits the memory that decoding a Produce request can take, before it is decoded. kmsg limits the
// length of an array only by how many of its smallest entries fit. Partitions without records would thus take eight
// times the frame. Real partitions contain at least a batch header.
func checkProduce(h head, body []byte) error {
	if h.key != int16(kmsg.Produce) {
		return nil
	}
	flexible := h.version >= 9
	rd := kbin.Reader{Src: body}
	if h.version >= 3 {
		skipNullableString(&rd, flexible)
	}
	rd.Span(2 + 4) // acks, timeout
	allowed := produceAllowed(len(body))
	for range max(0, arrayLen(&rd, flexible)) {
		if allowed--; !rd.Ok() || allowed < 0 {
			break
		}
		if h.version >= 13 {
			rd.Span(16)
		} else {
			skipString(&rd, flexible)
		}
		for range max(0, arrayLen(&rd, flexible)) {
			if allowed--; !rd.Ok() || allowed < 0 {
				break
			}
			rd.Span(4)
			skipNullableBytes(&rd, flexible)
			allowed -= skipTags(&rd, flexible)
		}
		allowed -= skipTags(&rd, flexible)
	}
	if allowed < 0 {
		return fmt.Errorf("%w: the produce request names more partitions than its size allows", errBody)
	}
	if !rd.Ok() {
		return fmt.Errorf("%w: %w", errBody, io.ErrUnexpectedEOF)
	}
	return nil
}

const (
	// produceEntries is the number of topics and partitions that a request of any size may name.
	produceEntries = 2048
	// produceEntryMin is how many bytes of the frame allow one more: the header of an empty batch.
	produceEntryMin = 61
	// produceEntryCost is the most memory that one decoded topic or partition takes.
	produceEntryCost = 64
	// produceRequestCost is the memory that even the smallest request takes until its answer, here and in its handler.
	produceRequestCost = 1 << 10
	// produceEntryWire is the minimum size of one in a frame, in bytes.
	produceEntryWire = 6
)

// produceAllowed is how many topics and partitions a request of size bytes may name.
func produceAllowed(size int) int {
	return min(produceEntries+size/produceEntryMin, size/produceEntryWire)
}

func arrayLen(rd *kbin.Reader, flexible bool) int32 {
	if flexible {
		return rd.CompactArrayLen()
	}
	return rd.ArrayLen()
}

func skipString(rd *kbin.Reader, flexible bool) {
	if flexible {
		rd.Span(int(rd.Uvarint()) - 1)
		return
	}
	rd.Span(int(rd.Int16()))
}

func skipNullableString(rd *kbin.Reader, flexible bool) {
	if flexible {
		rd.Span(max(0, int(rd.Uvarint())-1))
		return
	}
	rd.Span(max(0, int(rd.Int16())))
}

func skipNullableBytes(rd *kbin.Reader, flexible bool) {
	if flexible {
		rd.Span(max(0, int(rd.Uvarint())-1))
		return
	}
	rd.Span(max(0, int(rd.Int32())))
}

func skipTags(rd *kbin.Reader, flexible bool) (n int) {
	if !flexible {
		return 0
	}
	for num := rd.Uvarint(); num > 0 && rd.Ok(); num-- {
		rd.Uvarint()
		rd.Span(int(rd.Uvarint()))
		n++
	}
	return n
}

// parseCharge is the most memory that reading and decoding a request of key can take, in bytes.
func parseCharge(key int16, size int) int64 {
	if key == int16(kmsg.Produce) {
		return produceRequestCost + int64(size) + int64(produceAllowed(size))*produceEntryCost
	}
	return int64(size) * parseCost
}

// name is the request's name in metrics and logs.
func (r *Request) name() string { return kmsg.NameForKey(r.Key) }
