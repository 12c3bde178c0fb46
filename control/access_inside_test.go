package control

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Tests of the whole state also check what package access keeps to itself. They read its fields by reflection, so that it needn't
// export them.

// Constants of package access. Logs depend on them, so they never change.
const (
	oneDay                = 24 * 60 * base.Minute
	hashBytes             = 32
	maxInvitedPeople      = 8
	maxTableLoginsOfGroup = 50
	maxWaitingRequests    = 20
	maxRequestsADay       = 50
	maxKeptRequests       = 200
	maxKeptReviews        = 8
	maxLongText           = 1024
)

// inside returns a field of access.Reader by its path, such as "audit.last".
func inside(s *State, path string) reflect.Value {
	v := reflect.ValueOf(s.readerOfAccess)
	for name := range strings.SplitSeq(path, ".") {
		v = fieldOf(v, name)
	}
	return v
}

// fieldOf returns a field of a struct, or of the struct behind a pointer, as if it were exported.
func fieldOf(v reflect.Value, name string) reflect.Value {
	f := addressable(reflect.Indirect(v)).FieldByName(name)
	return reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem()
}

func addressable(v reflect.Value) reflect.Value {
	if v.CanAddr() {
		return v
	}
	copied := reflect.New(v.Type()).Elem()
	copied.Set(v)
	return copied
}

// sizeOf, keysOf and valuesOf read a cow.Map.
func sizeOf(m reflect.Value) int { return int(m.Addr().MethodByName("Len").Call(nil)[0].Int()) }

func keysOf(m reflect.Value) reflect.Value { return m.Addr().MethodByName("Keys").Call(nil)[0] }

func valuesOf(m reflect.Value) reflect.Value { return m.Addr().MethodByName("Values").Call(nil)[0] }

// namesIn returns the keys of a cow.Map of access.Reader.
func namesIn(s *State, path string) []string { return keysOf(inside(s, path)).Interface().([]string) }

// dump prints everything that a value holds, except the fields in derived. The text doesn't depend on addresses or on the shape of trees.
func dump(v reflect.Value) string {
	var parts []string
	switch t := v.Type(); {
	case t.Implements(reflect.TypeFor[proto.Message]()):
		return fmt.Sprintf("<%v>", v.Interface())
	case t.Kind() == reflect.Pointer && !v.IsNil():
		return dump(v.Elem())
	case strings.HasPrefix(t.String(), "cow.Map["):
		return dump(keysOf(addressable(v))) + dump(valuesOf(addressable(v)))
	case strings.HasPrefix(t.String(), "cow.Sorted["):
		return dump(v.MethodByName("Items").Call(nil)[0])
	case t.Kind() == reflect.Struct:
		for f := range t.Fields() {
			if !slices.Contains(derived[t.Name()], f.Name) {
				parts = append(parts, f.Name+":"+dump(fieldOf(v, f.Name)))
			}
		}
	case t.Kind() == reflect.Map:
		for key, value := range v.Seq2() {
			parts = append(parts, dump(key)+":"+dump(value))
		}
		slices.Sort(parts)
	case t.Kind() == reflect.Slice && t.Elem().Kind() != reflect.Uint8:
		for _, value := range v.Seq2() {
			parts = append(parts, dump(value))
		}
	default:
		return fmt.Sprintf("%#v", v.Interface())
	}
	return "{" + strings.Join(parts, " ") + "}"
}

// lastEvent returns the number that the audit has given last.
func lastEvent(s *State) uint64 { return inside(s, "audit.last").Uint() }

// eventNumbered returns an event of the audit, or nil.
func eventNumbered(s *State, number uint64) *controlpb.AuditEvent {
	if found := s.AuditEvents(number-1, number+1, false, 1); len(found) > 0 {
		return found[0]
	}
	return nil
}

// grantNamed returns the offer with a name, or else the grant, or nil.
func grantNamed(s *State, name string) *controlpb.Grant {
	all := s.DescribeAccessConfig()
	return firstNamed(slices.Concat(all.GetOffers(), all.GetGrants()), name)
}

func firstNamed(grants []*controlpb.Grant, name string) *controlpb.Grant {
	if i := slices.IndexFunc(grants, func(g *controlpb.Grant) bool { return g.GetName() == name }); i >= 0 {
		return grants[i]
	}
	return nil
}

// expiredGrants returns the names of the grants whose timer has run.
func expiredGrants(s *State) (names []string) {
	all := namesIn(s, "config.grants")
	for i, g := range valuesOf(inside(s, "config.grants")).Seq2() {
		if fieldOf(g, "expired").Bool() {
			names = append(names, all[i.Int()])
		}
	}
	return names
}

// bindingsOf counts the bindings for the agents and for the members of a group.
func bindingsOf(s *State, group string) (agents, members int) {
	for b := range s.Bindings() {
		if b.GetGroup() == group {
			agents++
		}
		if slices.Contains(b.GetMember(), group) {
			members++
		}
	}
	return agents, members
}
