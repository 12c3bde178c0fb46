package kafkadiff

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// timeout is how long a server may take for an answer, or to reach a state.
const timeout = time.Minute

// Server is one of the two servers. It has a single broker.
type Server struct {
	address  string
	versions map[int16]versions
	broker   int32
	epoch    int32
	lags     bool // its broker learns of changes some time after its controller has confirmed them
}

// Open asks a server what it serves. lags is true for Apache Kafka.
func Open(address string, lags bool) (*Server, error) {
	s := &Server{address: address, versions: map[int16]versions{}, lags: lags}
	c := &conn{address: address, client: "kafkadiff"}
	defer c.close()
	resp, err := c.ask(&kmsg.ApiVersionsRequest{})
	if err != nil {
		return nil, fmt.Errorf("ask %s for its versions: %w", address, err)
	}
	for _, k := range resp.(*kmsg.ApiVersionsResponse).ApiKeys {
		s.versions[k.ApiKey] = versions{k.MinVersion, k.MaxVersion}
	}
	// The answer has the leader epoch of a new topic.
	metadata := &kmsg.MetadataRequest{Version: 9, AllowAutoTopicCreation: true, Topics: []kmsg.MetadataRequestTopic{{Topic: new(runMark + "epoch")}}}
	return s, repeat(func() (bool, error) {
		resp, err := c.ask(metadata)
		if err != nil {
			return false, err
		}
		partitions := resp.(*kmsg.MetadataResponse).Topics[0].Partitions
		if len(partitions) > 0 {
			s.broker, s.epoch = partitions[0].Leader, partitions[0].LeaderEpoch
		}
		return len(partitions) > 0 && s.broker >= 0, nil
	})
}

var errTimeout = errors.New("the server didn't get there within a minute")

// repeat calls f until it is done.
func repeat(f func() (done bool, err error)) error {
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		if done, err := f(); done || err != nil {
			return err
		}
	}
	return errTimeout
}

// conn is a connection that is opened when it is needed.
type conn struct {
	address, client string
	socket          net.Conn
}

var errClosed = errors.New("the server closed the connection")

func (c *conn) close() {
	if c.socket != nil {
		c.socket.Close()
		c.socket = nil
	}
}

func (c *conn) ask(req kmsg.Request) (kmsg.Response, error) {
	if err := c.send(req); err != nil {
		return nil, err
	}
	return c.receive(req)
}

func (c *conn) send(req kmsg.Request) (err error) {
	if c.socket == nil {
		if c.socket, err = net.DialTimeout("tcp", c.address, timeout); err != nil {
			return err
		}
	}
	if err := c.socket.SetDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	_, err = c.socket.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID(c.client)).AppendRequest(nil, req, 1))
	return err
}

func (c *conn) receive(req kmsg.Request) (kmsg.Response, error) {
	var size uint32
	if err := binary.Read(c.socket, binary.BigEndian, &size); err != nil {
		if c.close(); errors.Is(err, os.ErrDeadlineExceeded) {
			return nil, err
		}
		return nil, errClosed
	}
	frame := make([]byte, size)
	if _, err := io.ReadFull(c.socket, frame); err != nil {
		return nil, err
	}
	header := 4
	if req.IsFlexible() && req.Key() != int16(kmsg.ApiVersions) {
		header++ // no tags
	}
	resp := req.ResponseKind()
	resp.SetVersion(req.GetVersion())
	return resp, resp.ReadFrom(frame[min(header, len(frame)):])
}

// run is one run of a scenario at one server.
type run struct {
	names
	server  *Server
	conns   map[string]*conn
	changes int
}

func (s *Server) newRun(prefix string, now time.Time) *run {
	values := map[string]string{"broker": fmt.Sprint(s.broker), "epoch": fmt.Sprint(s.epoch), "now": fmt.Sprint(now.UnixMilli())}
	return &run{names: names{prefix, values, map[string][16]byte{}}, server: s, conns: map[string]*conn{}}
}

func (r *run) conn(name string) *conn {
	if r.conns[name] == nil {
		r.conns[name] = &conn{address: r.server.address, client: r.prefix + "client" + name}
	}
	return r.conns[name]
}

func (r *run) close() {
	for _, c := range r.conns {
		c.close()
	}
}

// passing are the codes with which Kafka says that it isn't ready yet: a coordinator is loading or missing, or the markers of a
// transaction are still being written.
var passing = []string{"14", "15", "16", "51"}

// exchange sends the request of a step until its answer is final. If sent is true, the first one is already under way.
func (r *run) exchange(s *step, req kmsg.Request, sent bool) (a answer, err error) {
	c := r.conn(s.conn)
	err = repeat(func() (bool, error) {
		if !sent {
			if err := c.send(req); err != nil {
				return false, err
			}
		}
		sent = false
		resp, err := c.receive(req)
		if errors.Is(err, errClosed) {
			a = noAnswer()
			return true, nil
		} else if err != nil {
			return false, err
		}
		a = r.read(s, resp)
		got, _ := a.find(s.until[0])
		return !slices.ContainsFunc(a.codes(), func(code string) bool { return slices.Contains(passing, code) }) && matches(s.until[1], got.plain), nil
	})
	if err != nil {
		return nil, fmt.Errorf("%w; its last answer was %v", err, a)
	}
	if s.setup() && len(a.codes()) > 0 && s.until[0] == "" {
		return nil, fmt.Errorf("the setup failed with %v", a.codes())
	}
	if r.server.lags && slices.Contains(throughController, kmsg.Key(s.key)) {
		err = r.catchUp()
	}
	return a, err
}

// read learns the ids and variables that a response gives, and returns its fields.
func (r *run) read(s *step, resp kmsg.Response) answer {
	if created, ok := resp.(*kmsg.CreateTopicsResponse); ok {
		for _, t := range created.Topics {
			if t.TopicID != [16]byte{} {
				r.ids[t.Topic] = t.TopicID
			}
		}
	}
	a := r.flatten(resp)
	for _, keep := range s.keep {
		if v, found := a.find(keep[1]); found && v.raw != `""` {
			r.values[keep[0]] = v.raw
		} else {
			r.values[keep[0]] = ""
		}
	}
	return r.flatten(resp)
}

var throughController = []kmsg.Key{
	kmsg.CreateTopics, kmsg.DeleteTopics, kmsg.CreatePartitions, kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs, kmsg.CreateACLs,
	kmsg.DeleteACLs, kmsg.AlterClientQuotas, kmsg.AlterUserSCRAMCredentials,
}

// catchUp waits until Kafka's broker has applied all changes. It makes a change of its own and waits for it. The broker shows a change
// before it has acted on it, but not before it has acted on the one before, so catchUp does that twice.
func (r *run) catchUp() error {
	c, name := r.conn("changes"), runMark+"changes-"+r.prefix[len(runMark):]
	const config = "streams.initial.rebalance.delay.ms"
	for range 2 {
		r.changes++
		want := strconv.Itoa(r.changes)
		if _, err := c.ask(&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: name, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: config, Value: &want}},
		}}}); err != nil {
			return err
		}
		describe := &kmsg.DescribeConfigsRequest{Version: 1, Resources: []kmsg.DescribeConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: name, ConfigNames: []string{config},
		}}}
		if err := repeat(func() (bool, error) {
			resp, err := c.ask(describe)
			return err == nil && *resp.(*kmsg.DescribeConfigsResponse).Resources[0].Configs[0].Value == want, err
		}); err != nil {
			return err
		}
	}
	return nil
}
