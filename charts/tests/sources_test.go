package tests

import (
	"fmt"
	"strings"
	"testing"
)

func TestMirrorAgentsGetTheirSourcesFromSecrets(t *testing.T) {
	all, err := renderText(t, "isthmus", "{controlPlane: {addresses: ['control:7400']}, agents: {export: {roles: [mirror], sources: {prod: prod-kafka}}}}")
	if err != nil {
		t.Fatal(err)
	}
	w := of(all, "StatefulSet")[0]
	text := fmt.Sprint(w)
	if option(w, "source") != "prod=/etc/isthmus/source-prod/source.yaml" || option(w, "kafka") != "" ||
		!strings.Contains(text, "mountPath:/etc/isthmus/source-prod ") || !strings.Contains(text, "secretName:prod-kafka") {
		t.Error(text)
	}
}
