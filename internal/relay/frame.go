package relay

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Protocol is the name of the frames below in TLS's protocol negotiation. A change needs a new name. All numbers are big endian.
//
//	frame    u32 length of what follows, u8 kind, body
//	ping     no body
//	batch    16 bytes topic id, i32 partition, u64 transaction, u32 milliseconds of patience, u32 milliseconds waited,
//	         u8 flags, u8 length and the topic's name, u16 length and the tags of its keys,
//	         the same for its values, the batch. The batches of a link are numbered from 0.
//	         Flags: 1 it is its client's lowest, 2 punctual. Older targets refuse 2, so it is set only after an answer with a time
//	answer   u64 number of the batch, u8 flags, i16 code, i64 offset, i64 log start, i64 append time, text.
//	         Flags: 1 the outcome is unknown, 2 the link is spent. With code 0, the text may be a time: u32 microseconds
//	         until the next segment. Older agents ignore the text of such an answer
//	goodbye  no body. The target is stopping. It still answers, and the other end closes the link when it has all answers
const Protocol = "isthmus-relay/3"

type kind uint8

const (
	kindPing kind = iota + 1
	kindBatch
	kindAnswer
	kindGoodbye
)

// MaxBatch is the size of the largest batch that a link carries, in bytes.
const MaxBatch = 16 << 20

const (
	batchHead  = 16 + 4 + 8 + 4 + 4 + 1 + 1
	answerHead = 8 + 1 + 2 + 8 + 8 + 8
	maxText    = 1 << 10

	maxBatchFrame  = 1 + batchHead + math.MaxUint8 + 2*(2+tagset.MaxBytes) + MaxBatch
	maxAnswerFrame = 1 + answerHead + maxText
)

var errFrame = errors.New("malformed relay frame")

// Batch is a record batch that an agent has accepted from a client.
type Batch struct {
	Topic       string // its name, of at most 249 bytes
	Partition   topic.Partition
	Transaction uint64        // see segment.Row
	Patience    time.Duration // how long it may wait until its commit is sent
	Waited      time.Duration // how much of that has passed
	Turn        pipeline.Turn // on the client's connection. The target gets the turn on the link, with the same Lowest
	Punctual    bool          // its client relies on the times of the next segments
	Tags        tagset.Tags
	Bytes       []byte
}

// Answer is the outcome of a batch.
type Answer struct {
	Unknown    bool // the batch may or may not be placed. Only Spent may be set too
	Spent      bool // the target has dropped a batch of the link, and refuses all later ones. The server sets it
	Code       int16
	Offset     topic.Offset
	LogStart   topic.Offset
	AppendTime int64
	Text       string
	Next       time.Duration // until the target's next segment; only with code 0. 0: unknown
}

func appendHead(dst []byte, k kind, body int) []byte {
	return append(binary.BigEndian.AppendUint32(dst, uint32(1+body)), byte(k))
}

func flag(set bool) byte {
	if set {
		return 1
	}
	return 0
}

func appendBatch(dst []byte, b *Batch) []byte {
	dst = appendHead(dst, kindBatch, batchHead+len(b.Topic)+2+len(b.Tags.Keys)+2+len(b.Tags.Values)+len(b.Bytes))
	dst = append(dst, b.Partition.Topic[:]...)
	dst = binary.BigEndian.AppendUint32(dst, uint32(b.Partition.Index))
	dst = binary.BigEndian.AppendUint64(dst, b.Transaction)
	for _, d := range []time.Duration{b.Patience, b.Waited} {
		dst = binary.BigEndian.AppendUint32(dst, uint32(min(max(d.Milliseconds(), 0), math.MaxUint32)))
	}
	dst = append(append(dst, flag(b.Turn.Lowest)|flag(b.Punctual)<<1, byte(len(b.Topic))), b.Topic...)
	for _, l := range []tagset.List{b.Tags.Keys, b.Tags.Values} {
		dst = append(binary.BigEndian.AppendUint16(dst, uint16(len(l))), l...)
	}
	return append(dst, b.Bytes...)
}

func cutList(b []byte) (l tagset.List, rest []byte, ok bool) {
	if len(b) < 2 || len(b)-2 < int(binary.BigEndian.Uint16(b)) {
		return "", nil, false
	}
	end := 2 + int(binary.BigEndian.Uint16(b))
	l, ok = tagset.Parse(b[2:end])
	return l, b[end:], ok
}

// parseBatch returns a batch whose Bytes are a part of body.
func parseBatch(body []byte) (Batch, error) {
	if len(body) < batchHead || len(body)-batchHead < int(body[batchHead-1]) || body[36] > 3 {
		return Batch{}, fmt.Errorf("%w: a batch of %d bytes", errFrame, len(body))
	}
	tags := batchHead + int(body[batchHead-1])
	keys, rest, keysOK := cutList(body[tags:])
	values, records, valuesOK := cutList(rest)
	if !keysOK || !valuesOK {
		return Batch{}, fmt.Errorf("%w: the tags of a batch", errFrame)
	}
	return Batch{
		Partition:   topic.Partition{Topic: topic.ID(body[:16]), Index: int32(binary.BigEndian.Uint32(body[16:]))},
		Transaction: binary.BigEndian.Uint64(body[20:]),
		Patience:    time.Duration(binary.BigEndian.Uint32(body[28:])) * time.Millisecond,
		Waited:      time.Duration(binary.BigEndian.Uint32(body[32:])) * time.Millisecond,
		Turn:        pipeline.Turn{Lowest: body[36]&1 != 0},
		Punctual:    body[36]&2 != 0,
		Topic:       string(body[batchHead:tags]),
		Tags:        tagset.Tags{Keys: keys, Values: values},
		Bytes:       records,
	}, nil
}

func appendAnswer(dst []byte, number uint64, a *Answer) []byte {
	text := a.Text[:min(len(a.Text), maxText)]
	if next := min(a.Next.Microseconds(), math.MaxUint32); a.Code == 0 && next > 0 {
		text = string(binary.BigEndian.AppendUint32(nil, uint32(next)))
	}
	dst = binary.BigEndian.AppendUint64(appendHead(dst, kindAnswer, answerHead+len(text)), number)
	dst = binary.BigEndian.AppendUint16(append(dst, flag(a.Unknown)|flag(a.Spent)<<1), uint16(a.Code))
	for _, v := range []int64{int64(a.Offset), int64(a.LogStart), a.AppendTime} {
		dst = binary.BigEndian.AppendUint64(dst, uint64(v))
	}
	return append(dst, text...)
}

func parseAnswer(body []byte) (number uint64, a Answer, err error) {
	if len(body) < answerHead || body[8] > 3 {
		return 0, Answer{}, fmt.Errorf("%w: an answer of %d bytes", errFrame, len(body))
	}
	a = Answer{
		Unknown:    body[8]&1 != 0,
		Spent:      body[8]&2 != 0,
		Code:       int16(binary.BigEndian.Uint16(body[9:])),
		Offset:     topic.Offset(binary.BigEndian.Uint64(body[11:])),
		LogStart:   topic.Offset(binary.BigEndian.Uint64(body[19:])),
		AppendTime: int64(binary.BigEndian.Uint64(body[27:])),
	}
	if text := body[answerHead:]; a.Code == 0 && len(text) == 4 && binary.BigEndian.Uint32(text) > 0 {
		a.Next = time.Duration(binary.BigEndian.Uint32(text)) * time.Microsecond
	} else {
		a.Text = string(text)
	}
	return binary.BigEndian.Uint64(body), a, nil
}

// readFrame reads a frame of at most most bytes into new memory.
func readFrame(r io.Reader, most int) (kind, []byte, error) {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return 0, nil, err
	}
	n := int64(binary.BigEndian.Uint32(length[:]))
	if n < 1 || n > int64(most) {
		return 0, nil, fmt.Errorf("%w: %d bytes", errFrame, n)
	}
	frame := make([]byte, n)
	if _, err := io.ReadFull(r, frame); err != nil {
		return 0, nil, err
	}
	return kind(frame[0]), frame[1:], nil
}
