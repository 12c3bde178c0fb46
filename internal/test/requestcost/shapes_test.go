package requestcost

import (
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// shape says how to fill a request. In the plain shape, each list has one entry, which names something that exists. Fields are named by
// paths, such as .Topics.Partitions.
type shape struct {
	key, version int16

	list      string // has many entries
	entries   int
	different bool // they name different things, of which only the first exist
	hollow    bool // their own lists are null, which may mean "all"

	text  string // has this value
	value string

	resource kmsg.ConfigResourceType
}

func (s shape) String() string {
	name := fmt.Sprintf("%s v%d", kmsg.NameForKey(s.key), s.version)
	if s.list != "" {
		name += fmt.Sprintf(", %d of %s (different: %t, hollow: %t)", s.entries, s.list, s.different, s.hollow)
	}
	if s.text != "" {
		name += fmt.Sprintf(", %s of %d bytes (%.12s)", s.text, len(s.value), s.value)
	}
	if s.resource != kmsg.ConfigResourceTypeTopic {
		name += ", of type " + s.resource.String()
	}
	return name
}

var (
	// longTexts are as long as the name of a group may be, and as any string may be.
	longTexts = []string{strings.Repeat("x", 1000), strings.Repeat("x", math.MaxInt16)}
	// patterns are large once they are compiled, both just within the limit and far above it.
	patterns = []string{
		strings.Repeat(".{0,999}", 8), strings.Repeat(".{0,999}", 16), strings.Repeat(".{0,999}", 500),
		strings.Repeat(`\pL`, 60), strings.Repeat(`\pL`, 1300), strings.Repeat("(a|b*)", 600),
	}
)

// shapes returns all shapes of a request, each in the newest version that has its fields.
func (w *world) shapes(key, oldest, newest int16, entries int) (all []shape) {
	lists, texts := fields(reflect.TypeOf(kmsg.RequestForKey(key)), "")
	add := func(s shape) {
		for s.key, s.version = key, newest; s.version >= oldest; s.version-- {
			if w.encodes(s) {
				if all = append(all, s); !*allVersions {
					return
				}
			}
		}
	}
	resources := []kmsg.ConfigResourceType{kmsg.ConfigResourceTypeTopic}
	if strings.HasSuffix(kmsg.NameForKey(key), "Configs") {
		resources = append(resources, kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeGroupConfig, kmsg.ConfigResourceTypeClientMetrics)
	}
	for _, resource := range resources {
		for _, text := range texts {
			values := longTexts
			if strings.HasSuffix(text, "Regex") || strings.HasSuffix(text, "Pattern") || (resource == kmsg.ConfigResourceTypeClientMetrics && strings.HasSuffix(text, "Value")) {
				values = patterns
			}
			for _, value := range values {
				add(shape{resource: resource, text: text, value: value})
			}
		}
		for _, list := range lists {
			for _, different := range []bool{false, true} {
				add(shape{resource: resource, list: list, entries: entries, different: different})
				if anyBelow(lists, list) {
					add(shape{resource: resource, list: list, entries: entries, different: different, hollow: true})
				}
			}
			for _, text := range texts { // the answer or the work for each entry may repeat a text above the list
				if strings.HasPrefix(list, text[:strings.LastIndex(text, ".")+1]) && text != list {
					for _, value := range longTexts {
						add(shape{resource: resource, list: list, entries: entries, different: true, text: text, value: value})
					}
				}
			}
		}
	}
	return all
}

func anyBelow(paths []string, above string) bool {
	return strings.Contains(strings.Join(paths, " "), above+".")
}

// fields returns the paths of the lists in a type, and those of its strings and bytes.
func fields(t reflect.Type, path string) (lists, texts []string) {
	switch {
	case t.Kind() == reflect.String, t == reflect.TypeFor[[]byte]():
		return nil, []string{path}
	case t.Kind() == reflect.Pointer:
		return fields(t.Elem(), path)
	case t.Kind() == reflect.Slice:
		lists, texts = fields(t.Elem(), path)
		return append(lists, path), texts
	case t.Kind() == reflect.Struct && t != reflect.TypeFor[kmsg.Tags]():
		for f := range t.Fields() {
			l, x := fields(f.Type, path+"."+f.Name)
			lists, texts = append(lists, l...), append(texts, x...)
		}
	}
	return lists, texts
}

// encodes reports whether the shape's version has its list and its text.
func (w *world) encodes(s shape) bool {
	size := func(entries int, value string) int {
		s.entries, s.value = entries, value
		return len(w.build(s).AppendTo(nil))
	}
	return (s.list == "" || size(2, "x") > size(1, "x")) && (s.text == "" || size(1, "xx") > size(1, "x"))
}

func (w *world) build(s shape) kmsg.Request {
	req := kmsg.RequestForKey(s.key)
	w.fill(s, reflect.ValueOf(req).Elem(), "", 0)
	req.SetVersion(s.version)
	w.adjust(s, req)
	return req
}

// fill fills a part of a request. It is in the i-th of different entries.
func (w *world) fill(s shape, v reflect.Value, path string, i int) {
	field := path[strings.LastIndex(path, ".")+1:]
	switch {
	case v.Kind() == reflect.String, v.Type() == reflect.TypeFor[[]byte]():
		text := w.name(s, field, i)
		if path == s.text {
			text = s.value
		}
		v.Set(reflect.ValueOf(text).Convert(v.Type()))
	case v.Kind() == reflect.Pointer && field != "InstanceID" && field != "Cursor", v.Kind() == reflect.Pointer && strings.HasPrefix(s.text, path):
		v.Set(reflect.New(v.Type().Elem()))
		w.fill(s, v.Elem(), path, i)
	case v.Kind() == reflect.Slice && path == s.list:
		v.Set(reflect.MakeSlice(v.Type(), s.entries, s.entries))
		w.fillList(s, v, path)
	case v.Kind() == reflect.Slice && !(s.hollow && strings.HasPrefix(path, s.list+".")):
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		w.fill(s, v.Index(0), path, 0)
	case v.Kind() == reflect.Struct && v.Type() != reflect.TypeFor[kmsg.Tags]():
		v.Addr().Interface().(interface{ Default() }).Default()
		for j := range v.NumField() {
			w.fill(s, v.Field(j), path+"."+v.Type().Field(j).Name, i)
		}
	case v.Type() == reflect.TypeFor[[16]byte]():
		id := w.topicID
		binary.BigEndian.PutUint32(id[:], binary.BigEndian.Uint32(id[:])+uint32(i))
		v.Set(reflect.ValueOf(id))
	case v.Kind() == reflect.Bool:
		v.SetBool(strings.HasPrefix(field, "Include") || field == "ValidateOnly")
	case v.CanFloat():
		v.SetFloat(1e9)
	case v.CanInt():
		if n, ok := w.number(s, field, i); ok {
			v.SetInt(n)
		}
	}
}

// fillList fills the shape's long list. Entries are copies of the first, because filling all fields of a million takes seconds.
func (w *world) fillList(s shape, list reflect.Value, path string) {
	first, other := list.Index(0), reflect.New(list.Type().Elem()).Elem()
	w.fill(s, first, path, 0)
	for done := 1; done < s.entries; done *= 2 {
		reflect.Copy(list.Slice(done, s.entries), list.Slice(0, done))
	}
	if !s.different {
		return
	}
	if first.Kind() != reflect.Struct {
		for i := 1; i < s.entries; i++ {
			w.fill(s, list.Index(i), path, i)
		}
		return
	}
	w.fill(s, other, path, 1)
	for f := range first.NumField() {
		if field := first.Type().Field(f); !reflect.DeepEqual(first.Field(f).Interface(), other.Field(f).Interface()) {
			for i, below := 1, path+"."+field.Name; i < s.entries; i++ {
				w.fill(s, list.Index(i).Field(f), below, i)
			}
		}
	}
}

// name returns the string for a field. Short names make the smallest requests.
func (w *world) name(s shape, field string, i int) string {
	request, name := kmsg.NameForKey(s.key), "t"
	switch {
	case field == "Records":
		return string(w.batch)
	case field == "MemberID" && (strings.Contains(request, "Share") || strings.Contains(request, "Consumer")):
		name = "m"
	case field == "MemberID":
		name = w.member
	case field == "GroupID" && (request == "AlterShareGroupOffsets" || request == "DeleteShareGroupOffsets"):
		name = "e" // it has no members
	case strings.HasPrefix(field, "Group") && strings.Contains(request, "Share"):
		name = "s"
	case strings.HasPrefix(field, "Group") && strings.Contains(request, "Consumer"):
		name = "c"
	case field == "ResourceName" && s.resource == kmsg.ConfigResourceTypeBroker:
		return strconv.Itoa(1 + i)
	case field == "Name" && s.resource == kmsg.ConfigResourceTypeClientMetrics:
		name = "match"
	case field == "ConfigNames", field == "Name" && (strings.HasSuffix(request, "Configs") || request == "CreateTopics"):
		name = "retention.ms"
	case field == "Value":
		name = "1000000"
	case field == "Principal":
		name = "User:t"
	case field == "SaltedPassword":
		return strings.Repeat("x", 32)
	case field == "Host":
		return "*"
	case field == "ServerAssignor":
		return "uniform"
	case field == "EntityType", field == "Type":
		name = "user"
	case field == "Key":
		name = "producer_byte_rate"
	}
	if i > 0 {
		name += strconv.FormatInt(int64(i), 36)
	}
	return name
}

// number returns the number for a field, unless that keeps its default.
func (w *world) number(s shape, field string, i int) (_ int64, ok bool) {
	switch field {
	case "Partition", "Partitions", "FirstOffset", "LastOffset", "ProducerIDFilters":
		return int64(i), true
	case "ResourceType", "ResourceTypes":
		return int64(s.resource), true
	case "AcknowledgeTypes":
		return int64(1 + i%2), true
	case "ProducerID":
		return w.producer, true
	case "Iterations":
		return 4096, true
	case "ProducerEpoch":
		return 0, true
	case "Generation", "Acks", "NumPartitions", "ReplicationFactor", "Replicas", "UpgradeType", "Mechanism":
		return 1, true
	case "MaxBytes", "PartitionMaxBytes", "SessionTimeoutMillis", "RebalanceTimeoutMillis", "TransactionTimeoutMillis", "TimeoutMillis", "MaxRecords":
		return 600_000, true
	case "Operation", "PermissionType", "ResourcePatternType":
		return 3, true // read, allow, literal
	}
	return 0, false
}

// adjust changes what the names of fields don't tell, so that the request gets to its work. It leaves the shape's own fields.
func (w *world) adjust(s shape, req kmsg.Request) {
	uses := func(path string) bool { return strings.HasPrefix(s.list, path) || strings.HasPrefix(s.text, path) }
	switch r := req.(type) {
	case *kmsg.ProduceRequest:
		if !uses(".TransactionID") {
			r.TransactionID = nil
		}
	case *kmsg.FetchRequest:
		if s.version == 12 && !uses(".Topics.Topic") && !s.different { // the tunnel serves only this topic
			for i := range r.Topics {
				r.Topics[i].Topic = "__consumer_offsets"
			}
		}
	case *kmsg.OffsetCommitRequest:
		if uses(".Group") { // it has no members
			r.Generation, r.MemberID = -1, ""
		}
	case *kmsg.TxnOffsetCommitRequest:
		if uses(".Group") {
			r.Generation, r.MemberID = -1, ""
		}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		if !uses(".Topics") {
			r.Topics = r.Topics[:0]
		}
	case *kmsg.ShareFetchRequest:
		r.ShareSessionEpoch = 1
	case *kmsg.ShareAcknowledgeRequest:
		r.ShareSessionEpoch = 1
	case *kmsg.AlterUserSCRAMCredentialsRequest:
		if !uses(".Deletions") {
			r.Deletions = nil
		}
	case *kmsg.CreateTopicsRequest:
		for i := range r.Topics {
			t := &r.Topics[i]
			if t.Topic += "n"[:min(1, math.MaxInt16-len(t.Topic))]; uses(".Topics.ReplicaAssignment") {
				t.NumPartitions, t.ReplicationFactor = -1, -1
			} else {
				t.ReplicaAssignment = nil
			}
		}
	case *kmsg.DeleteTopicsRequest:
		for i := range r.Topics {
			r.Topics[i].TopicID = [16]byte{}
		}
	case *kmsg.CreatePartitionsRequest:
		for i := range r.Topics {
			r.Topics[i].Count = partitions + int32(max(1, len(r.Topics[i].Assignment)))
		}
	case *kmsg.AlterConfigsRequest:
		if s.resource == kmsg.ConfigResourceTypeClientMetrics && uses(".Resources.Configs.Value") {
			r.Resources[0].Configs[0].Value = new("client_id=" + strings.ReplaceAll(s.value, "0,", "")) // commas separate patterns
		}
	}
}
