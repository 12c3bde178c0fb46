package kafkadiff

import (
	"crypto/sha256"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/internal/record/recordtest"
)

// names holds what the variables of a script mean in one run of a scenario at one server.
type names struct {
	prefix string              // of the names that only this run uses
	values map[string]string   // by variable
	ids    map[string][16]byte // of topics, and others that were kept
}

var variable = regexp.MustCompile(`\$([a-z][a-z0-9]*)([+-]\d+\b)?`)

func (n *names) expand(text string) string {
	return variable.ReplaceAllStringFunc(text, func(found string) string {
		m := variable.FindStringSubmatch(found)
		value, set := n.values[m[1]]
		if !set {
			return n.prefix + m[1] + m[2]
		}
		number, err1 := strconv.ParseInt(value, 10, 64)
		more, err2 := strconv.ParseInt(m[2], 10, 64)
		if err1 != nil || err2 != nil {
			return value + m[2]
		}
		return strconv.FormatInt(number+more, 10)
	})
}

// id returns the id that goes with a name. It makes one up for a topic that doesn't exist.
func (n *names) id(name string) [16]byte {
	if _, known := n.ids[name]; !known && name != "" {
		sum := sha256.Sum256([]byte(name))
		n.ids[name] = [16]byte(sum[:])
	}
	return n.ids[name]
}

// defaults are the values of fields that a script leaves out, where kmsg's would make little sense.
var defaults = map[string]int64{
	"TimeoutMillis": 30_000, "Acks": -1, "MaxBytes": 1 << 20, "PartitionMaxBytes": 1 << 20, "SessionTimeoutMillis": 60_000,
	"TransactionTimeoutMillis": 600_000, "MaxNumOffsets": 1,
}

// request builds the request of a step.
func (n *names) request(s *step, version int16) (kmsg.Request, error) {
	req := kmsg.RequestForKey(s.key)
	if err := n.set(reflect.ValueOf(req).Elem(), s.fields); err != nil {
		return nil, fmt.Errorf("%s: %w", s.at, err)
	}
	n.mirror(req)
	req.SetVersion(version)
	return req, nil
}

func (n *names) set(v reflect.Value, node *yaml.Node) (err error) {
	text := n.expand(node.Value)
	switch kind := v.Kind(); {
	case node.Tag == "!!null":
		v.SetZero()
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return n.set(v.Elem(), node)
	case kind == reflect.Struct:
		return n.setPart(v, node)
	case kind == reflect.Array:
		v.Set(reflect.ValueOf(n.id(text)))
	case v.Type() == reflect.TypeFor[[]byte]() && node.Kind == yaml.MappingNode:
		return n.setRecords(v, node)
	case v.Type() == reflect.TypeFor[[]byte]():
		v.SetBytes([]byte(text))
	case kind == reflect.Slice:
		items := node.Content
		if node.Kind != yaml.SequenceNode {
			items = []*yaml.Node{node}
		}
		v.Set(reflect.MakeSlice(v.Type(), len(items), len(items)))
		for i := 0; i < len(items) && err == nil; i++ {
			err = n.set(v.Index(i), items[i])
		}
	case node.Kind != yaml.ScalarNode:
		return fmt.Errorf("a %s must be a single value", v.Type())
	case kind == reflect.String:
		v.SetString(text)
	case v.CanInt():
		number, err := strconv.ParseInt(text, 10, 64)
		v.SetInt(number)
		return err
	default:
		return yaml.Unmarshal([]byte(text), v.Addr().Interface())
	}
	return err
}

func (n *names) setPart(v reflect.Value, node *yaml.Node) error {
	if part, ok := v.Addr().Interface().(interface{ Default() }); ok {
		part.Default()
	}
	for name, value := range defaults {
		if field := v.FieldByName(name); field.IsValid() {
			field.SetInt(value)
		}
	}
	pairs := node.Content
	if node.Kind != yaml.MappingNode {
		pairs = []*yaml.Node{{Value: v.Type().Field(0).Name}, node}
	}
	hasID := false
	for pair := range slices.Chunk(pairs, 2) {
		field := v.FieldByName(pair[0].Value)
		if !field.IsValid() {
			return fmt.Errorf("%s has no field %s", v.Type().Name(), pair[0].Value)
		}
		if err := n.set(field, pair[1]); err != nil {
			return fmt.Errorf("%s: %w", pair[0].Value, err)
		}
		hasID = hasID || pair[0].Value == "TopicID"
	}
	if name, id := v.FieldByName("Topic"), v.FieldByName("TopicID"); !hasID && id.IsValid() && name.Kind() == reflect.String {
		id.Set(reflect.ValueOf(n.id(name.String())))
	}
	return nil
}

func (n *names) setRecords(v reflect.Value, node *yaml.Node) error {
	var o struct {
		recordtest.Options
		Spoil string
	}
	if err := n.set(reflect.ValueOf(&o.Time).Elem(), &yaml.Node{Kind: yaml.ScalarNode, Value: "$now"}); err != nil {
		return err
	}
	if err := n.setPart(reflect.ValueOf(&o).Elem(), node); err != nil {
		return err
	}
	batch := recordtest.Batch(o.Options)
	switch o.Spoil {
	case "":
	case "checksum":
		batch[17]++
	case "magic":
		batch[16] = 9
	case "length":
		batch = batch[:len(batch)-1]
	case "twice":
		batch = append(batch, batch...)
	default:
		return fmt.Errorf("cannot spoil a batch with %s", o.Spoil)
	}
	v.SetBytes(batch)
	return nil
}

// mirror repeats the fields of older versions in the lists that newer ones have instead.
func (n *names) mirror(req kmsg.Request) {
	switch r := req.(type) {
	case *kmsg.FindCoordinatorRequest:
		if r.CoordinatorKeys == nil {
			r.CoordinatorKeys = []string{r.CoordinatorKey}
		}
	case *kmsg.DeleteTopicsRequest:
		for _, name := range r.TopicNames {
			r.Topics = append(r.Topics, kmsg.DeleteTopicsRequestTopic{Topic: &name})
		}
	case *kmsg.LeaveGroupRequest:
		if r.Members == nil {
			r.Members = []kmsg.LeaveGroupRequestMember{{MemberID: r.MemberID}}
		}
	case *kmsg.OffsetFetchRequest:
		if r.Groups == nil {
			r.Groups = []kmsg.OffsetFetchRequestGroup{{Group: r.Group, MemberEpoch: -1}}
			for _, t := range r.Topics {
				r.Groups[0].Topics = append(r.Groups[0].Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: t.Topic, TopicID: n.id(t.Topic), Partitions: t.Partitions})
			}
		}
	case *kmsg.AddPartitionsToTxnRequest:
		one := kmsg.AddPartitionsToTxnRequestTransaction{TransactionalID: r.TransactionalID, ProducerID: r.ProducerID, ProducerEpoch: r.ProducerEpoch}
		for _, t := range r.Topics {
			one.Topics = append(one.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic{Topic: t.Topic, Partitions: t.Partitions})
		}
		r.Transactions = append(r.Transactions, one)
	}
}

// shorten writes the names of this run as the script does.
func (n *names) shorten(text string) string { return strings.ReplaceAll(text, n.prefix, "$") }
