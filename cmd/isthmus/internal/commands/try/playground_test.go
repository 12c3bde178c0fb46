package try

import (
	"fmt"
	"strings"
	"testing"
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
		if (err == nil && strings.Join(got, " ") != c.want) || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%+v: %v, %v; want %s", c.p, got, err, c.want)
		}
	}
}

// numbered returns n different values.
func numbered(prefix string, n int) []string {
	all := make([]string, n)
	for i := range all {
		all[i] = fmt.Sprintf("%s-%06d", prefix, i)
	}
	return all
}
