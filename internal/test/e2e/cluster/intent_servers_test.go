//go:build e2e

package cluster

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// This file has what a playground lacks: partners on plain servers, and Terraform's file.

// serversSite is a control node and an agent for each group. Its buckets are folders.
type serversSite struct {
	*plainServers
	web       string            // of the control node
	addresses map[string]string // by group, for Kafka clients
	agents    map[string]*process
	deployed  int            // files of Terraform
	ends      map[string]int // by topic, of the partner's grants in the newest file
}

// startServers keeps all shares away from the control plane's bucket, because partners use their own credentials.
func (w *intentWorld) startServers() {
	s := &serversSite{
		plainServers: &plainServers{desk: newDesk(w.t), controlAt: freeport.Of(w.t)}, web: freeport.Of(w.t),
		addresses: map[string]string{}, agents: map[string]*process{}, ends: map[string]int{},
	}
	for _, group := range []string{"shop", w.partner, w.other} {
		s.addresses[group] = onLocalhost(freeport.Of(w.t))
	}
	w.must(os.Mkdir(filepath.Join(s.dir, "outside"), 0o700))
	s.controlLine = fmt.Sprintf("%s control --data-dir control --cluster main --bucket file://%s/bucket --secrets-key key --listen %s --http %s --require-login",
		programPath(), s.dir, s.controlAt, s.web)
	s.control = s.serve(s.controlLine, "control node is up")
	s.runs("control admin-cert --data-dir control --address " + s.controlAt)
	code := s.code("invite create shop --share * --access read,write,jobs --server " + s.addresses["shop"])
	for _, share := range []string{"outside", "for-" + w.partner, "for-" + w.other} {
		s.runs("share create " + share + " --bucket file://" + s.dir + "/outside")
	}
	own := s.join("shop", code)

	w.servers, w.share = s, "outside"
	w.reader = newMarkReader(startProber(w.t, "", map[string]playedAccount{"shop": own}))
	w.shop = &desk{w.t, s.dir, slices.Concat(s.env, []string{
		"ISTHMUS_BROKERS=" + own.Kafka, "ISTHMUS_SASL_USER=shop", "ISTHMUS_SASL_PASSWORD_FILE=shop.password",
	})}
}

// join starts a group's agent, and returns how its clients log in.
func (s *serversSite) join(group, code string) playedAccount {
	if running := s.agents[group]; running != nil {
		running.Kill()
	} else if strings.Contains(s.runs("user list -o json"), `"name":"`+group+`"`) { // from an export
		s.runs(fmt.Sprintf("user password %s --group %[1]s --out %[1]s.password", group))
	} else {
		s.runs(fmt.Sprintf("user create %s --group %[1]s --out %[1]s.password", group))
	}
	s.agents[group] = s.serve(fmt.Sprintf("%s agent --state %s --join %s", programPath(), group, code), "agent serves")
	read := func(name string) []byte {
		content, err := os.ReadFile(filepath.Join(s.dir, name))
		if err != nil {
			s.t.Fatal(err)
		}
		return content
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(read(group + "/kafka-ca.crt"))
	return playedAccount{Name: group, Kafka: s.addresses[group], password: strings.TrimSpace(string(read(group + ".password"))), tls: &tls.Config{RootCAs: roots}}
}

func (s *serversSite) stop() {
	for _, agent := range s.agents {
		agent.Kill()
	}
	s.control.Kill()
}

var (
	byTerraform = judged("by Terraform's file", isForTerraform, (*intentWorld).changeTerraformsFile)
	// Terraform knows nothing of what a command has taken away, and deploys its file again.
	beforeStaleTerraform = channel{"by a command, before Terraform's stale file", isForTerraform, func(w *intentWorld, x wish) {
		if x.verb == remove {
			byGrantDelete.play(w, x)
		} else {
			byCommand.play(w, x)
		}
		w.deploy()
	}}
)

// isForTerraform leaves out the changes of what commands have given.
func isForTerraform(w *intentWorld, x wish) bool {
	_, owns := w.servers.ends[x.topic]
	return owns || (x.verb != renew && x.verb != remove)
}

func (w *intentWorld) changeTerraformsFile(x wish) (granted bool) {
	s, before := w.servers, maps.Clone(w.servers.ends)
	if s.ends[x.topic] = w.endOf(x); x.verb == remove {
		delete(s.ends, x.topic)
	}
	w.deploy()
	if granted = x.verb == remove || strings.Contains(w.asks("grant list"), "terraform-"+x.topic); !granted {
		s.ends = before
		w.deploy()
	}
	return granted
}

// deploy does what terraform apply does: it stores a newer file, and restarts the control node with its hash.
func (w *intentWorld) deploy() {
	s, grants := w.servers, []any{}
	for _, topic := range slices.Sorted(maps.Keys(s.ends)) {
		grants = append(grants, w.grantEntry("terraform-"+topic, topic, s.ends[topic]))
	}
	s.deployed++
	text := w.asYAML(map[string]any{"issued": w.start.Add(time.Duration(s.deployed) * time.Second), "grants": grants})
	s.control.stops()
	s.saves("bucket/main/meta/access.yaml", text)
	s.control = s.serve(fmt.Sprintf("%s --access sha256:%x", s.controlLine, sha256.Sum256([]byte(text))), "control node is up")
	eventually.True(w.t, "the control node has applied the file", func() bool {
		status, _ := get(s.web, "/startupz")
		return status == http.StatusOK
	})
}
