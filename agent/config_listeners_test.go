package agent

import (
	"reflect"
	"strings"
	"testing"
)

func TestListenersAsPeopleWriteThem(t *testing.T) {
	got, err := ParseListeners(" Name=Secure, address= 0.0.0.0:9093/ ,logins=SCRAM_SHA_512, plain,tls-cert=a b.crt,tls-key=k,\r\nname=b,address=:1,")
	want := []Listener{
		{Name: "secure", Address: "0.0.0.0:9093", Logins: []string{"SCRAM_SHA_512", "plain"}, TLSCert: "a b.crt", TLSKey: "k"}, {Name: "b", Address: ":1"},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("%+v, %v", got, err)
	}
	if mechanisms, _, err := got[0].ways(); err != nil || strings.Join(mechanisms, " ") != "SCRAM-SHA-512 PLAIN" {
		t.Errorf("%v, %v", mechanisms, err)
	}
}

func TestFaultsOfListeners(t *testing.T) {
	const a, open = "name=a,address=127.0.0.1:1", "name=a,address=0.0.0.0:1"
	insecure := func(c *Config) { c.Insecure = true }
	for _, c := range []struct {
		text   string
		change func(*Config)
		want   string // empty: no fault
	}{
		{text: a + ",logins=plain,oauthbearer"},
		{text: "0.0.0.0:9093", want: "begin with the listener's name"},
		{text: "name=a", want: "has no address"},
		{text: a + ",login=scram", want: "did you mean logins?"},
		{text: a + ",logins=", want: "logins is empty"},
		{text: a + ",scram", want: "has no value"},
		{text: a + ",logins=scrum", want: "did you mean scram?"},
		{text: a + ",logins=gssapi", want: "choose from scram"},
		{text: a + ",address=:2,name=b", want: "has address twice"},
		{text: a + "," + a, want: "is there twice"},
		{text: "name=default,address=127.0.0.1:1", want: "belongs to --kafka"},
		{text: "name=a_b,address=127.0.0.1:1", want: "lower-case letters"},
		{text: a + ",advertise=host", want: "advertise= of --listener a"},
		{text: a + ",advertise={Task}.example.com:1"},
		{text: a + ",advertise={task_id}.example.com:1", want: "only {task} is replaced"},
		{text: a + ",tls-cert=c", want: "give both or neither"},
		{text: a + ",logins=certificate", want: "only show certificates with TLS"},
		{text: open + ",logins=scram", want: "--insecure"},
		{text: open + ",logins=scram", change: insecure},
		{text: open, change: insecure, want: "add logins=none"},
		{text: open + ",tls-cert=c,tls-key=k", want: "add logins=none"},
		{text: open + ",logins=None", change: insecure},
		{text: open + ",logins=none", want: "--insecure"},
		{text: a + ",logins=none,scram", want: "none can't stand beside"},
		{change: func(c *Config) { c.Kafka, c.Insecure = ":1", true }, want: "add --kafka-logins none"},
		{change: func(c *Config) { c.Kafka, c.Insecure, c.KafkaLogins = ":1", true, []string{"none"} }},
		{change: func(c *Config) { c.Kafka, c.Host, c.KafkaLogins = ":1", "a.example", []string{"plain"} }},
		{text: open + ",logins=scram", change: func(c *Config) { c.Host = "a.example" }, want: "--insecure"},
		{text: open + ",logins=plain", change: insecure, want: "--allow-plaintext-secrets"},
		{text: open + ",logins=oauthbearer", change: insecure, want: "--allow-plaintext-secrets"},
		{text: open + ",logins=plain", change: func(c *Config) { c.Insecure, c.PlaintextSecrets = true, true }},
		{text: open + ",logins=plain,tls-cert=c,tls-key=k"},
		{text: a, change: func(c *Config) { c.Kafka = "" }},
		{text: a, change: func(c *Config) { c.Kafka, c.KafkaLogins = "", []string{"scram"} }, want: "which is turned off"},
		{change: func(c *Config) { c.Kafka = "" }, want: "--kafka"},
		{change: func(c *Config) { c.Kafka, c.Insecure, c.KafkaLogins = ":1", true, []string{"plain"} }, want: "--kafka-logins: with plain"},
	} {
		config := Default()
		if c.change != nil {
			c.change(&config)
		}
		var err error
		if config.Listeners, err = ParseListeners(c.text); err == nil {
			err = config.checkListeners()
		}
		if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: %v, want %q", c.text, err, c.want)
		}
	}
}

// FuzzListeners checks that --print-config prints what was read.
func FuzzListeners(f *testing.F) {
	f.Add("name=a,address=[::1]:1,logins=scram,plain,tls-cert=c=d,name=b,address=b:2,advertise=h:3")
	f.Fuzz(func(t *testing.T, text string) {
		all, err := ParseListeners(text)
		for _, l := range all {
			if config := (Config{Listeners: []Listener{l}}); err != nil || config.checkListeners() != nil {
				continue
			}
			if again, err := ParseListeners(l.String()); err != nil || !reflect.DeepEqual(again, []Listener{l}) {
				t.Errorf("%+v came back as %+v, %v", l, again, err)
			}
		}
	})
}
