package brokers

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

func TestFaultsNameTheOption(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		config func(*Config)
		want   string
	}{
		"nothing listens":   {func(*Config) {}, "the connection is refused"},
		"a file is missing": {func(c *Config) { c.CA = "none.pem" }, "--tls-ca"},
		"an empty password": {func(c *Config) { c.User, c.PasswordFile = "me", "/dev/null" }, "is empty"},
		"no password":       {func(c *Config) { c.User, c.PasswordFile = "me", "none" }, "--sasl-password-file"},
	} {
		config := Default()
		config.Addresses = []string{faultnet.Closed(t)}
		c.config(&config)
		client, err := Connect(t.Context(), config)
		if err == nil {
			client.Close()
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
	for want, c := range map[string]Config{
		"HOST:PORT": {Addresses: []string{" "}, Mechanism: "plain"}, "--tls-key": {Addresses: []string{"a"}, Cert: "c", Mechanism: "PLAIN"},
		"--sasl-user": {Addresses: []string{"a"}, PasswordFile: "p", Mechanism: "plain"}, "scram-sha-256": {Addresses: []string{"a"}, Mechanism: "gssapi"},
	} {
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", c, err, want)
		}
	}
}

// Behind a load balancer, the next connection may reach another agent.
func TestAResetConnectionIsTriedAgainAndExplained(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	var tries atomic.Int32
	go func() {
		for conn, err := ln.Accept(); err == nil; conn, err = ln.Accept() {
			if _, err := conn.Read(make([]byte, 1)); err == nil {
				tries.Add(1)
			}
			faultnet.Reset(conn)
		}
	}()
	config := Default()
	config.Addresses = []string{ln.Addr().String()}
	if _, err = Connect(t.Context(), config); err == nil || !strings.Contains(err.Error(), "quota") || tries.Load() < 3 {
		t.Errorf("after %d connections: %v", tries.Load(), err)
	}
}

func TestFaultsOfABrokersCertificate(t *testing.T) {
	t.Parallel()
	config := Default()
	for want, cause := range map[string]error{
		"clock": x509.CertificateInvalidError{Reason: x509.Expired}, "--tls-ca": x509.UnknownAuthorityError{},
		"only a common name": x509.HostnameError{Certificate: &x509.Certificate{}, Host: "kafka"},
	} {
		if err := config.Explain(&tls.CertificateVerificationError{Err: cause}); !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// answer returns an answer to a Produce request as it is sent.
func answer(version int16, id int32, text string) []byte {
	body := kmsg.NewPtrProduceResponse()
	body.SetVersion(version)
	topic, partition := kmsg.NewProduceResponseTopic(), kmsg.NewProduceResponseTopicPartition()
	partition.Partition, partition.ErrorCode, partition.ErrorMessage = 7, 44, &text
	topic.Partitions = append(topic.Partitions, partition)
	body.Topics = append(body.Topics, topic)
	raw := binary.BigEndian.AppendUint32(make([]byte, 4), uint32(id))
	if body.IsFlexible() {
		raw = append(raw, 0)
	}
	raw = body.AppendTo(raw)
	binary.BigEndian.PutUint32(raw, uint32(len(raw)-4))
	return raw
}

// written is a connection that was written to, and now has something to read.
type written struct {
	net.Conn
	read func([]byte) (int, error)
}

func (w written) Write(p []byte) (int, error) { return len(p), nil }
func (w written) Read(p []byte) (int, error)  { return w.read(p) }

// TestRefusalsAreKept: the text is found in all versions, wherever the network splits the answers.
func TestRefusalsAreKept(t *testing.T) {
	for _, version := range []int16{8, 9, 12, 13} {
		other := binary.BigEndian.AppendUint32([]byte{0, 0, 0, 6}, 1) // an answer to something else
		stream := string(other) + "xy" + string(answer(version, 2, "no")) + string(answer(version, 3, "never"))
		for name, r := range map[string]func([]byte) (int, error){
			"at once": strings.NewReader(stream).Read, "bytes": iotest.OneByteReader(strings.NewReader(stream)).Read,
		} {
			seen := &refusals{texts: map[int32]string{}}
			conn := seen.watch(written{read: r})
			for id := range int32(3) {
				key := kmsg.Produce
				if id == 0 {
					key = kmsg.Metadata
				}
				request := binary.BigEndian.AppendUint16(make([]byte, 4), uint16(key))
				request = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint16(request, uint16(version)), uint32(id+1))
				if _, err := conn.Write(request); err != nil {
					t.Fatal(err)
				}
			}
			for buffer := make([]byte, 64); ; {
				if _, err := conn.Read(buffer); err != nil {
					break
				}
			}
			if got := seen.text(7); got != "never" {
				t.Errorf("version %d, %s: %q", version, name, got)
			}
		}
	}
}

// FuzzAnswers: no answer of a broker stops the client.
func FuzzAnswers(f *testing.F) {
	f.Add(answer(9, 1, "no"), int16(9), 3)
	f.Add(answer(3, 1, "no"), int16(3), 100)
	f.Fuzz(func(t *testing.T, raw []byte, version int16, size int) {
		seen := &refusals{texts: map[int32]string{}}
		conn := &watched{refusals: seen, asked: map[int32]int16{1: version}}
		for size = max(size, 1); len(raw) > 0; raw = raw[min(size, len(raw)):] {
			conn.see(raw[:min(size, len(raw))])
		}
		if len(conn.answer) > answerHead+maxAnswer {
			t.Errorf("%d bytes of an answer are kept", len(conn.answer))
		}
	})
}

// TestConnectEndsWithItsContext: an interrupt does not wait for a broker that is silent.
func TestConnectEndsWithItsContext(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		if conn, err := silent.Accept(); err == nil {
			defer conn.Close()
			cancel()
			<-t.Context().Done()
		}
	}()
	config := Default()
	config.Addresses = []string{silent.Addr().String()}
	if _, err := Connect(ctx, config); err == nil || ctx.Err() == nil {
		t.Errorf("%v", err)
	}
}
