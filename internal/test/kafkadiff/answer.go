package kafkadiff

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/record"
)

// answer holds the fields of a response by path, as in Topics[$t].Partitions[0].ErrorCode. A row has a path of its own too.
type answer map[string]value

// value is a field. Two are equal if either of their forms is.
type value struct {
	raw   string
	plain string // without what differs between any two servers
}

// The values of a row, and of a field that an answer doesn't have.
const present, absent = "present", "absent"

// noAnswer stands for a connection that the server has closed.
func noAnswer() answer { return answer{"ErrorCode": {"closed", "closed"}} }

// runMark begins the names that scenarios make up.
const runMark = "kafkadiff-"

// flatten returns the fields of a response.
func (n *names) flatten(resp kmsg.Response) answer {
	a := answer{}
	n.addPart(a, "", reflect.ValueOf(resp).Elem())
	return a
}

func (n *names) addPart(a answer, path string, v reflect.Value) {
	for i := range v.NumField() {
		name := v.Type().Field(i).Name
		if name == "Version" || name == "UnknownTags" || strings.HasSuffix(name, "ErrorMessage") {
			continue
		}
		at, field := strings.TrimPrefix(path+"."+name, "."), v.Field(i)
		switch part := reflect.Indirect(field); {
		case part.Kind() == reflect.Struct:
			a[at] = value{present, present}
			n.addPart(a, at, part)
		case field.Kind() == reflect.Pointer && field.Type().Elem().Kind() == reflect.Struct:
		case field.Kind() == reflect.Slice && field.Type().Elem().Kind() == reflect.Struct:
			n.addRows(a, at, field)
		default:
			a[at] = n.valueOf(name, field)
		}
	}
}

func (n *names) addRows(a answer, path string, rows reflect.Value) {
	seen := map[string]int{}
	for i := range rows.Len() {
		key := n.keyOf(rows.Index(i))
		if strings.Contains(key, runMark) || strings.HasSuffix(key, "__transaction_state") || strings.HasSuffix(key, "__share_group_state") {
			continue // of another scenario, or a topic that Kafka creates whenever one needs it
		}
		if seen[key]++; seen[key] > 1 {
			key += fmt.Sprint("#", seen[key])
		}
		at := path + "[" + key + "]"
		a[at] = value{present, present}
		n.addPart(a, at, rows.Index(i))
	}
}

// naming are the fields that name a row. The first one that it has counts.
var naming = []string{
	"Topic", "TopicID", "Name", "Group", "GroupID", "ResourceName", "TransactionalID", "User", "Feature", "Key", "ApiKey", "Partition",
	"MemberID", "FirstOffset", "Mechanism", "Operation",
}

func (n *names) keyOf(row reflect.Value) string {
	if entity := row.FieldByName("Entity"); entity.IsValid() && entity.Len() > 0 {
		return n.keyOf(entity.Index(0))
	}
	for _, name := range naming {
		if field := row.FieldByName(name); field.IsValid() && (!field.IsZero() || field.CanInt()) {
			key := strings.Trim(n.valueOf(name, field).plain, `"`)
			if kind := row.FieldByName("Type"); kind.IsValid() && kind.CanInt() {
				key = fmt.Sprint(kind.Int(), ":", key)
			}
			return key
		}
	}
	return ""
}

// opaque are the fields of which only the presence counts.
var opaque = []string{
	"Host", "Port", "ClusterID", "Documentation", "MemberID", "LeaderID", "ProducerID", "SessionID", "SubscriptionID", "ClientInstanceID",
	"TopicID", "LogAppendTime", "StartTimestamp", "LastTimestamp", "LogEndOffset", "FinalizedFeaturesEpoch",
}

// nodeIDs are the fields that name brokers.
var nodeIDs = []string{"NodeID", "ControllerID", "Leader", "LeaderID", "Replicas", "ISR", "Name", "ResourceName"}

func (n *names) valueOf(name string, v reflect.Value) value {
	var raw string
	switch v = reflect.Indirect(v); {
	case !v.IsValid():
		return value{"null", "null"}
	case v.Kind() == reflect.Array:
		raw = n.nameOfID(v.Interface().([16]byte))
	case v.Type() == reflect.TypeFor[[]byte]() && (name == "RecordBatches" || name == "Records"):
		raw = batches(v.Bytes())
	case v.Type() == reflect.TypeFor[[]byte]():
		raw = fmt.Sprintf("%q", v.Bytes())
	case v.Kind() == reflect.Slice:
		var raws, plains []string
		for i := range v.Len() {
			item := n.valueOf(name, v.Index(i))
			raws, plains = append(raws, item.raw), append(plains, item.plain)
		}
		slices.Sort(raws)
		slices.Sort(plains)
		return value{"[" + strings.Join(raws, ",") + "]", "[" + strings.Join(plains, ",") + "]"}
	case v.CanInt():
		raw = fmt.Sprint(v.Int())
	default:
		if raw = fmt.Sprint(v.Interface()); raw == "" {
			raw = `""`
		}
	}
	return value{raw, n.plain(name, raw)}
}

func (n *names) plain(name, raw string) string {
	switch {
	case slices.Contains(nodeIDs, name) && raw == n.values["broker"]:
		return "$broker"
	case name == "LeaderEpoch" && raw == n.values["epoch"]:
		return "$epoch"
	case name == "ProducerID" && raw != "-1":
		return "some" // Kafka's first one is 0
	case strings.HasPrefix(raw, n.prefix) && name != "MemberID" && name != "LeaderID", !slices.Contains(opaque, name), slices.Contains([]string{"0", "-1", `""`}, raw):
		return n.shorten(raw)
	}
	for _, kept := range slices.Sorted(maps.Keys(n.values)) {
		if n.values[kept] == raw {
			return "$" + kept
		}
	}
	if strings.HasPrefix(raw, runMark) {
		return n.shorten(raw)
	}
	return "some"
}

// nameOfID returns the name that goes with an id. An id without one becomes its own name, so that a script can keep it.
func (n *names) nameOfID(id [16]byte) string {
	if id == [16]byte{} {
		return "0"
	}
	for name, known := range n.ids {
		if known == id {
			return name
		}
	}
	name := fmt.Sprintf("%x", id)
	n.ids[name] = id
	return name
}

// batches describes record batches, as in 0-2,3-3:control. A batch with only two records for five offsets is 0-4/2.
func batches(b []byte) string {
	var all []string
	for len(b) > 0 {
		batch, rest, err := record.Split(b)
		if err != nil {
			all = append(all, "part")
			break
		}
		text := fmt.Sprintf("%d-%d", batch.BaseOffset(), batch.BaseOffset()+int64(batch.LastOffsetDelta()))
		if n := batch.NumRecords(); n <= batch.LastOffsetDelta() {
			text += fmt.Sprintf("/%d", n)
		}
		switch b = rest; {
		case batch.IsControl():
			text += ":control"
		case batch.LogAppendTime():
			text += ":appended"
		case batch.ProducerID() >= 0:
			text += fmt.Sprintf(":%d.%d", batch.ProducerEpoch(), batch.FirstSequence())
		default:
			text += fmt.Sprintf(":%08x", batch.CRC())
		}
		all = append(all, text)
	}
	return "[" + strings.Join(all, ",") + "]"
}

// find returns the first field whose path fits a pattern.
func (a answer) find(pattern string) (value, bool) {
	for _, path := range slices.Sorted(maps.Keys(a)) {
		if matches(pattern, path) {
			return a[path], true
		}
	}
	return value{}, false
}

// codes returns the error codes other than 0.
func (a answer) codes() (all []string) {
	for path, v := range a {
		if strings.HasSuffix(path, "ErrorCode") && v.raw != "0" {
			all = append(all, v.raw)
		}
	}
	return all
}

// difference is a field in which two answers differ.
type difference struct{ path, kafka, isthmus string }

// compare returns the differences of two answers. It reports a missing row, or a part with another error code, only once.
func compare(kafka, isthmus answer) []difference {
	paths := slices.Concat(slices.Collect(maps.Keys(kafka)), slices.Collect(maps.Keys(isthmus)))
	slices.Sort(paths)
	var all []difference
	var covered []string
	paths = slices.Compact(paths)
	for _, path := range paths {
		k, inKafka := kafka[path]
		i, inIsthmus := isthmus[path]
		switch {
		case !inKafka:
			k.plain = absent
		case !inIsthmus:
			i.plain = absent
		case k.raw == i.raw || k.plain == i.plain:
			continue
		}
		all = append(all, difference{path, k.plain, i.plain})
		if part, isCode := strings.CutSuffix(path, "ErrorCode"); isCode && (part == "" || strings.HasSuffix(part, ".")) {
			covered = append(covered, part)
		} else if k.plain == present || i.plain == present {
			covered = append(covered, path+".")
		}
	}
	return slices.DeleteFunc(all, func(d difference) bool {
		return slices.ContainsFunc(covered, func(part string) bool {
			return strings.HasPrefix(d.path, part) && (d.path != part+"ErrorCode" || (slices.Contains(paths, strings.TrimSuffix(part, ".")) && (d.kafka == absent || d.isthmus == absent)))
		})
	})
}
