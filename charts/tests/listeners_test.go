package tests

import (
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/charts/tests/render"
)

func TestListenersTakeTheirOwnValues(t *testing.T) {
	r := renderFile(t, "isthmus", "everything.yaml")
	workloads := of(r, "StatefulSet")
	w := workloads[slices.IndexFunc(workloads, func(w render.Object) bool { return w.Name() == "acme-agent-batch" })]
	for name, want := range map[string]string{
		"kafka-logins": "scram,plain", "tls-cert": "/etc/isthmus/tls/tls.crt", "insecure": "true",
		"listener": "name=mesh,address=:9096,advertise=[$(HOST_IP)]:30096,logins=none," +
			"name=partners,address=:9095,advertise=$(POD_NAME).partners.example.com:9095," +
			"logins=certificate,tls-cert=/etc/isthmus/tls-partners/tls.crt,tls-key=/etc/isthmus/tls-partners/tls.key",
	} {
		if got := option(w, name); got != want {
			t.Errorf("--%s=%s, want %s", name, got, want)
		}
	}
	for _, name := range []string{"acme-kafka-batch", "acme-kafka-batch-mesh", "acme-node-batch-mesh", "acme-lb-batch-partners-3"} {
		if !slices.ContainsFunc(of(r, "Service"), func(s render.Object) bool { return s.Name() == name }) {
			t.Errorf("there is no service %s", name)
		}
	}
	if want := "batch (fetch), listener partners: acme-agent-batch-0.partners.example.com:9095"; !strings.Contains(r.Notes, want) {
		t.Errorf("the notes don't have %q:\n%s", want, r.Notes)
	}
}

func TestWrongListenersGetAReason(t *testing.T) {
	for listener, want := range map[string]string{
		"secure: {port: 9093, logins: []}":            "set it to [none]",
		"secure: {port: 9093, logins: [none, scram]}": "can't stand beside",
		"secure: {logins: [scram]}":                   "port",
		"secure: {port: 9092}":                        "both have the port 9092",
		"default: {port: 9093}":                       "default",
		"secure: {port: 9093, logins: [gssapi]}":      "/listeners/secure/logins",
		"secure: {port: 9093, logins: [plain]}":       "allow-plaintext-secrets",
		"secure: {port: 9093, logins: [certificate]}": "listeners.secure.tls.existingSecret",
		"secure: {port: 9093, reach: load-balancer}":  "agents.a.listeners.secure.domain",
	} {
		values := "controlPlane: {addresses: [c:7400]}\nagents: {a: {roles: [fetch], kafka: {insecure: true, logins: [none]}, listeners: {" + listener + "}}}"
		if _, err := renderText(t, "isthmus", values); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\n%v\nwant a message with %q", listener, err, want)
		}
	}
}
