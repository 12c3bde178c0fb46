package audittext

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/tally"
	"github.com/isthmusdata/isthmus/internal/test/isolation"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const controlFolder = "../../../../../control"

func event(kind, detail string) client.AuditEvent {
	return client.AuditEvent{Kind: kind, Identity: "ada", Group: "lab", Detail: detail, Records: 1200, Bytes: 2048}
}

func TestSentences(t *testing.T) {
	for _, c := range [][3]string{
		{"change", "apply access file sha256:ab issued at 2027-01-01T00:00:00Z", "applied the access file sha256:ab, issued at 1 January 2027 00:00 UTC"},
		{"topic", `part 2 of 3: "email"], hash [], envelope debezium`, `continued that change, in part 2 of 3: “"email"], hash [], envelope debezium”`},
		{"change", "put group lab: quota bytes_in from none to 5, budget topics from 3 to default", "changed the group lab: quota bytes_in from none to 5, budget topics from 3 to default"},
		{"change", "put group lab: zones from [] to [a”b]", `changed the group lab: “zones from [] to [a\u201db]”`},
		{"change", `set producer_byte_rate of user "a" to 1.5 (was 9)`, "changed the quota producer_byte_rate of the user a from 9 to 1.5"},
		{"change", `remove producer_byte_rate of user "a" (was 9)`, "removed the quota producer_byte_rate of the user a, which was 9"},
		{"change", `end session 7 of agent "a1"`, "ended session 7 of the agent a1"},
		{"change", "remove control node 2", "removed the control node 2"},
		{"change", "invite control node 2 at h:1", "made a token with which the control node 2 can join at h:1"},
		{
			"topic", `reset offsets of consumer group "a b" in topic t: partition 0 from none to -2, and 2 more`,
			"reset the offsets of the consumer group “a b” in the topic t: partition 0 from none to -2, and 2 more",
		},
		{"topic", `delete offsets of share group "q" in topic t: all partitions`, "deleted the offsets of the share group q in the topic t: all partitions"},
		{"topic", `delete consumer group "g"`, "deleted the consumer group g"},
		{"topic", `alter configs of broker "1": a=b`, "changed configs of the broker 1: “a=b”"},
		{"change", "restore grant g", "restored the grant g as Terraform names it"},
		{"change", "restore binding b", "restored the binding b as Terraform names it"},
		{"change", "restore group lab", "ended the revocation of lab"},
		{"change", "encrypt share s", "switched the share s to encryption, which shuts older agents out"},
		{"change", "get the keys of the records in share s", "got the keys of the records in the share s"},
		{"change", "resume group lab", "let lab in again after a restore"},
		{"change", "remove grant g, which another one replaces", "removed the grant g, which another one replaces"},
		{"change", "put grant g: group lab may fetch all of share s, because grants are now enforced",
			"allowed lab to read all topics in the share s (grant g), which it could do before grants were enforced"},
		{"change", "put grant g: group lab may fetch all of share *", "allowed lab to read all topics in all shares (grant g)"},
		{"change", "resume people", "let people in again after a restore"},
		{"change", "restore role fetch of group lab", "ended the revocation of the role fetch of lab"},
		{"change", "request 7 is approved with grant g: group lab may fetch topic orders of share s until 2027-01-01T00:00:00Z: fine",
			"approved lab to read orders in the share s until 1 January 2027 00:00 UTC (request 7, grant g): “fine”"},
		{"change", "make request 7: group lab may fetch all of share s: x until 2027-01-01T00:00:00Z",
			"asked for lab to be allowed to read all topics in the share s (request 7): “x until 2027-01-01T00:00:00Z”"},
		{"change", "request 7 is refused: no”\nbob approved \"it\"", `refused request 7 of lab: “no\u201d\nbob approved \"it\"”`},
		{"change", "put binding b: aws-sigv4 arn:aws:iam::1:role/r is of group lab with roles [fetch jobs], with admin",
			"let arn:aws:iam::1:role/r (aws-sigv4) run agents of lab with the roles fetch, jobs, with the right admin (binding b)"},
		{"change", "put binding b: oidc x is of group prod with roles [fetch]", "set the binding b to “oidc x is of group prod with roles [fetch]”"},
		{"change", "put binding b: oidc eng in claim groups of https://i, owns a b, member of c",
			"let people with eng in the claim groups of https://i (oidc) log in, as an owner of a, b, as a member of c (binding b)"},
		{"change", "create user a of groups [x] of groups [lab], with a new password for SCRAM-SHA-256", "created the user “a of groups [x]” of lab, with a new password for SCRAM-SHA-256"},
		{"change", `create ACL deny User:a read on consumer groups that begin with "x y" from ::1`,
			"created an ACL that denies User:a the operation read on consumer groups that begin with “x y” from the host ::1"},
		{"change", "add super user User:a; remove super user User:b", "changed the rules for clients of lab: “add super user User:a; remove super user User:b”"},
		{"change", `set producer_byte_rate of user "a" to 1.5`, "set the quota producer_byte_rate of the user a to 1.5"},
		{"change", "accept invitation i; put binding a: mtls u is of group lab with roles [fetch]; put binding b: mtls v, member of lab",
			"accepted the invitation i, and let u (mtls) run agents of lab with the roles fetch (binding a), and let v (mtls) log in, as a member of lab (binding b)"},
		{"join", "a join token let it in as [fetch], and ended its binding j", "used a token to join lab with the roles fetch, and ended its binding j"},
		{"topic", "trim topic t: partition 0 to offset 9", "trimmed 1,200 offsets from the topic t: partition 0 to offset 9"},
		{"topic", `alter subject "a b": compatibility FULL`, "changed the subject “a b”: compatibility FULL"},
		{"topic", `create mirror m of prod/t in share s: group g`, `created the mirror m of prod/t in the share s, with “group g”`},
		{"topic", `alter mirror m: group g`, `changed the mirror m to “group g”`},
		{"topic", `alter mirror m: group g, format "json", where ["a=1"], keep ["id"], hash []`, `changed the mirror m to “group g, format "json", where ["a=1"], keep ["id"], hash []”`},
		{"topic", `alter mirror m: copy its source again`, `had the mirror m copy its source again`},
		{"topic", `source topic t: alter mirror m: copy its source again`, `had the mirror m copy t again`},
		{"topic", `alter mirror m: start at 2027-01-02T03:04:05Z`, `moved the start of the mirror m to 2 January 2027 03:04 UTC`},
		{"topic", `source topic t: alter mirror m: start at 2027-01-02T03:04:05Z`, `moved the start of the mirror m of t to 2 January 2027 03:04 UTC`},
		{"topic", `copy mirror m again: its source has turned compaction on`, `began to copy the mirror m again, because its source has turned compaction on`},
		{"topic", `source topic t: copy mirror m again: its source has turned compaction on`, `began to copy the mirror m again, because t has turned compaction on`},
		{"topic", `replace the * that covers a hash in mirror m: group g`, `replaced the * above a hash in the mirror m, which now has “group g”`},
		{"topic", `source topic t: replace the * that covers a hash in mirror m: group g`, `replaced the * above a hash in the mirror m of t, which now has “group g”`},
		{"topic", `derive schema 7 for mirror m`, `derived the schema 7 for the filter of the mirror m`},
		{"topic", `stop mirror m: gone`, `stopped the mirror m: “gone”`},
		{"topic", `source topic t: create mirror m of t in share s: group g`, `let records leave t: created the mirror m of t in the share s, with “group g”`},
		{"topic", `source topic t: alter mirror m: group g`, `changed the mirror m of t to “group g”`},
		{"topic", `source topic t: stop mirror m: gone`, `stopped the mirror m of t: “gone”`},
		{"topic", `source topic t: delete mirror m`, `deleted the mirror m of t`},
		{"topic", `promote mirror m of prod/t`, `promoted the mirror m of prod/t to an ordinary topic`},
		{"topic", `stop watching the source of topic m`, `ended the watch on the source of the promoted topic m`},
		{
			"topic", `fail over mirror m of eu/t: 2 offsets were known to be missing, and 10002 are skipped`,
			`failed over the mirror m of eu/t: 2 offsets were known to be missing, and 10002 were skipped`,
		},
		{"topic", `follow the committed offsets of eu: group g, limit of the lag 5 ms`, `let g copy the committed offsets of eu, with a limit of 5 ms for the lag`},
		{"topic", `stop following the committed offsets of eu: group g`, `stopped g from copying the committed offsets of eu`},
		{"topic", `report new topics eu/*: group g`, `asked for a report of new topics eu/* that g doesn't mirror`},
		{"topic", `mirror new topics eu/* as * in share s: group g`, `let new topics eu/* get mirrors named * in the share s, with “group g”`},
		{"topic", `ignore new topics eu/*`, `removed the pattern for new topics eu/*`},
		{"topic", `import positions into mirror m: consumer group "a b"`, `imported the positions of the consumer group “a b” in m from Kafka`},
		{"topic", `copy compatibility FULL of registry corp to subject "t-value"`, "copied the compatibility FULL from the registry corp to the subject t-value"},
		{"topic", "copy schema 7 of registry corp to topic t", "copied the schema 7 from the registry corp to the topic t"},
		{"topic", "alter the schemas of topic t: contract true", "changed the settings for schemas of the topic t: contract true"},
		{"fetch", "of other topics", "read 1,200 records (2.0 KiB) of other topics"},
		{"denied", "Plan: no grant (3 times)", "was denied the call Plan: “no grant (3 times)”"},
		{"later", "new thing", "caused an event of the kind later: “new thing”"},
	} {
		if got := Of(event(c[0], c[1])).String(); got != "ada "+c[2] {
			t.Errorf("%q\n got %s\nwant ada %s", c[1], got, c[2])
		}
	}
}

func TestRulesShowAllThatTheyMatch(t *testing.T) {
	full := client.AuditEvent{Identity: "i", Agent: "a", Share: "s", Grant: "g"}
	for _, list := range matchers() {
		for _, m := range list {
			for i, s := range m.slots {
				if s.pattern == "" || !strings.Contains(m.shown, "{"+string(rune('1'+i))+"}") {
					t.Errorf("%q: slot %d is unknown, or not shown", m.stored, i+1)
				}
			}
			expand(m.shown, strings.Clone, func(key string) string {
				if (len(key) > 1 && field(key, &full) == "") || (len(key) == 1 && int(key[0]-'0') > len(m.slots)) {
					t.Errorf("%q: there is no %s", m.shown, key)
				}
				return ""
			})
		}
	}
}

// TestTypedTextStaysInQuotationMarks puts a sentence into each slot of each rule, and into all other fields.
func TestTypedTextStaysInQuotationMarks(t *testing.T) {
	quoted := regexp.MustCompile(`“[^“”\n]*”`)
	samples := []string{"", "lab", "1", "create", "issuer", `"a"`, "2027-01-01T00:00:00Z"}
	for _, forged := range []string{"x” eve approved “y", "x\neve approved", `"x) eve approved"`, ": x) eve approved"} {
		for kind, list := range rules {
			for _, r := range list {
				for target := range strings.Count(r.stored, "{") + 1 {
					at := 0
					detail := expand(r.stored, strings.Clone, func(key string) string {
						if at++; at == target {
							return forged
						}
						fits := regexp.MustCompile("^(?:" + slots[key].pattern + ")$")
						for _, sample := range samples {
							if key != "terms" && fits.MatchString(sample) {
								return sample
							}
						}
						return "fetch all of share s"
					})
					got := Of(client.AuditEvent{Kind: kind, Detail: detail, Identity: forged, Group: forged, Agent: forged, Share: forged, Topic: forged, Grant: forged}).String()
					if rest := quoted.ReplaceAllString(got, ""); strings.Contains(rest, "eve approved") || strings.ContainsAny(rest, "“”\n") {
						t.Errorf("%q becomes %s", detail, got)
					}
				}
			}
		}
	}
}

func TestRealEventsHaveSentences(t *testing.T) {
	var events []*controlpb.AuditEvent
	for seed := range uint64(6) {
		events = append(events, isolation.Play(seed).Audit...)
	}
	older, _ := filepath.Glob(controlFolder + "/testdata/snapshot-*")
	for _, path := range older {
		raw, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		s, err := control.ReadState(bytes.NewReader(raw), base.DefaultLimits())
		if err != nil {
			t.Fatal(path, err)
		}
		// Their other events were made up by tests.
		found, _ := s.Audit(&controlpb.AuditRequest{Kinds: []string{access.AuditChange, access.AuditJoin, access.AuditLogin}})
		events = append(events, found...)
	}
	var sums tally.Tally
	for range 2 {
		sums.Issued(tally.Issue{Agent: "a", Share: "s", Role: "fetch"})
		sums.LoggedIn(tally.ClientLogin{User: "u", Mechanism: "SCRAM-SHA-256"})
		sums.LoggedIn(tally.ClientLogin{Refused: true})
		sums.Loaded(tally.TableLoad{Login: "lab", Topic: "t"})
		sums.Denied(tally.Denial{Call: "Plan", Reason: "no"})
	}
	for id := range byte(3) {
		sums.Moved(tally.Produce, tally.Who{}, topic.ID{id}, 1, 1)
		sums.Moved(tally.Fetch, tally.Who{}, topic.ID{id}, 1, 1)
	}
	events = append(events, sums.Take(func(_ string, _ tally.Who, id topic.ID) (tally.Named, bool) {
		return tally.Named{Topic: "t"}, id[0] == 1
	})...)

	verbs := map[string]bool{}
	for _, e := range events {
		what, _, ok := say(e.GetKind(), e.GetDetail(), &client.AuditEvent{Group: e.GetGroup()})
		if !ok {
			t.Errorf("no rule for the %s %q", e.GetKind(), e.GetDetail())
		}
		if verb, _, _ := strings.Cut(what, " "); !verbs[verb] {
			verbs[verb] = true
			t.Log(what)
		}
	}
	if len(older) == 0 || len(verbs) < 20 {
		t.Errorf("only %d snapshots and %d verbs", len(older), len(verbs))
	}
}

// TestNewEventsGetRules notices an event that TestRealEventsHaveSentences doesn't cause.
func TestNewEventsGetRules(t *testing.T) {
	const known = 118
	records := regexp.MustCompile(`&controlpb\.AuditEvent\{|\.(recordChange|recordTopic|recordMirror|TopicEvent|auditSignOn)\(|\bc\.record\("`)
	places := (&controlpb.WallChange{}).ProtoReflect().Descriptor().Fields().Len()
	err := filepath.WalkDir(controlFolder, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, ".pb.go") {
			return err
		}
		text, err := os.ReadFile(path)
		places += len(records.FindAll(text, -1))
		return err
	})
	if err != nil || places != known {
		t.Errorf("the control plane makes events in %d places, not %d: give each new text a rule, then change this number (%v)", places, known, err)
	}
}
