package main

import (
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

func TestPlaygroundAddresses(t *testing.T) {
	for _, c := range []struct {
		p    playground
		want string // for each agent, where it listens and what it advertises; or the error
	}{
		{playground{kafka: "127.0.0.1:9092", groups: []string{"a", " b", "a", "playground", ""}}, "127.0.0.1:9092> 127.0.0.1:9093> 127.0.0.1:9094>"},
		{playground{kafka: "127.0.0.1:0", groups: []string{"a"}}, "127.0.0.1:0> 127.0.0.1:0>"},
		{playground{kafka: "0.0.0.0:9092", advertise: "localhost", groups: []string{"a"}}, "0.0.0.0:9092>localhost:9092 0.0.0.0:9093>localhost:9093"},
		{playground{kafka: ":9092", advertise: " kafka:19092", groups: []string{"a"}}, ":9092>kafka:19092 :9093>kafka:19093"},
		{playground{kafka: "[::]:9092", advertise: "::1"}, "[::]:9092>[::1]:9092"},
		{playground{kafka: "127.0.0.1:9092", advertise: "localhost"}, "127.0.0.1:9092>localhost:9092"},
		{playground{kafka: "127.0.0.1:9092", advertise: "a.example", listen: "0.0.0.0:7400"}, "127.0.0.1:9092>"},
		{playground{kafka: "127.0.0.1:9092", advertise: "a.example"}, "add --kafka 0.0.0.0:9092"},
		{playground{kafka: "0.0.0.0:9092", advertise: "0.0.0.0"}, "such as localhost"},
		{playground{kafka: "0.0.0.0:9092", advertise: "PLAINTEXT://localhost:9092"}, "such as localhost"},
		{playground{kafka: "0.0.0.0:9092", advertise: "localhost:kafka"}, "the port must be a number"},
		{playground{kafka: "127.0.0.1:65535", groups: []string{"a"}}, "up to 65534"},
		{playground{kafka: "127.0.0.1:9092", groups: []string{"a/b"}}, "--groups"},
		{playground{kafka: "127.0.0.1:9092", groups: numbered("g", 11)}, "at most 10"},
	} {
		agents, err := c.p.agents()
		var got []string
		for _, a := range agents {
			got = append(got, a.Kafka+">"+a.Advertise)
		}
		if err == nil && strings.Join(got, " ") != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v, %v; want %s", c.p, got, err, c.want)
		}
	}
}

// TestPlaygroundBehindAPublishedPort runs the playground as README.md runs it in a container. A link takes the place of Docker's proxy.
func TestPlaygroundBehindAPublishedPort(t *testing.T) {
	t.Parallel()
	line := regexp.MustCompile(`docker run -p 9092:9092 isthmus playground (.*)`).FindStringSubmatch(readPage(t, "README.md"))
	if line == nil {
		t.Fatal("README.md does not say how to run a playground in a container")
	}
	inside, published := freeport.Of(t), freeport.Of(t)
	link, err := faultnet.Open(published, inside)
	if err != nil {
		t.Fatal(err)
	}
	defer link.Close()
	_, port, _ := net.SplitHostPort(published)
	args := swap(strings.Fields(line[1]), "--kafka", inside)
	args[slices.Index(args, "--advertise")+1] += ":" + port // here the two ports can't be the same
	p := play(t, args...)
	defer p.stops()
	client := p.client(kgo.AllowAutoTopicCreation())
	if err := client.ProduceSync(t.Context(), texts("published", "hello")...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	brokers, err := kadm.NewClient(client).ListBrokers(t.Context())
	if err != nil || len(brokers) != 1 || fmt.Sprintf("%s:%d", brokers[0].Host, brokers[0].Port) != "localhost:"+port {
		t.Errorf("clients are sent to %+v, %v; want localhost:%s", brokers, err, port)
	}
}

// TestPlaygroundsGreetingWorks runs the commands that a playground prints. Its own group keeps working after others got grants.
func TestPlaygroundsGreetingWorks(t *testing.T) {
	t.Parallel()
	r := newPageReader(t, true)
	r.follow(docCommand{text: "isthmus playground --groups shop,analytics,ads"})
	greeting := r.playground.output.String()
	for _, c := range commandsOf(strings.ReplaceAll(greeting, "\n  ", "\n    ")) {
		r.follow(c)
	}
	r.follow(docCommand{text: "echo again | isthmus produce greetings"})
	r.follow(docCommand{text: "isthmus consume greetings", shown: "hello\nagain\n"})
	if r.followed < 12 || !strings.Contains(greeting, "refused: ads") {
		t.Errorf("%d commands were run of\n%s", r.followed, greeting)
	}
}
