package tests

import (
	"strings"
	"testing"
)

func TestDisklessControlPlaneHasNoVolume(t *testing.T) {
	w := of(renderFile(t, "isthmus", "diskless.yaml"), "StatefulSet")[0]
	if len(w.List("spec", "volumeClaimTemplates")) > 0 || option(w, "diskless") != "true" || option(w, "data-dir")+option(w, "peers") != "" {
		t.Errorf("%v", w)
	}
	if got := option(w, "advertise-address"); !strings.HasPrefix(got, "[$(POD_IP)]:7400,") {
		t.Errorf("a standby asks the leader at the first of %s", got)
	}
}

func TestWrongDisklessValuesGetAReason(t *testing.T) {
	const control = "control: {enabled: true, bucket: s3://b, "
	const withKey = control + "secretsKey: {existingSecret: s}, "
	for _, c := range []struct{ values, running, want string }{
		{control + "diskless: true}", "", "openssl rand -base64 32"},
		{withKey + "diskless: true, restore: true}", "", "isthmus control restore --diskless"},
		{withKey + "diskless: true, replicas: 3}", "three.yaml", "kubectl delete"},
		{withKey + "replicas: 3}", "diskless.yaml", "kubectl delete"},
		{withKey + "diskless: true}", "diskless.yaml", ""}, // a standby may go at any time
	} {
		r := renderFile(t, "isthmus", "playground.yaml")
		if c.running != "" {
			r = renderFile(t, "isthmus", c.running)
		}
		if _, err := renderText(t, "isthmus", c.values, r.Objects...); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s\n%v\nwant a message with %q", c.values, err, c.want)
		}
	}
}
