package policy

import (
	"reflect"
	"slices"
)

// Place is a bucket with the fields of Layout that differ between the two of a pair. The zero value is none.
type Place struct{ Bucket, Prefix, Region, KMSKey string }

// atStandby returns the layout of the pair's other bucket.
func (l Layout) atStandby() Layout {
	l.Bucket, l.Prefix, l.Region, l.KMSKey, l.Standby = l.Standby.Bucket, l.Standby.Prefix, l.Standby.Region, l.Standby.KMSKey, Place{}
	return l.whole()
}

func (c *checks) standby(l Layout) {
	if l.Standby == (Place{}) {
		return
	}
	var other checks
	other.bucket(l.atStandby())
	for _, f := range other.faults {
		if slices.Contains([]string{"bucket", "prefix", "region", "kms-key"}, f.Field) {
			c.faults = append(c.faults, Fault{"standby-" + f.Field, f.Reason})
		} else if !slices.Contains(c.faults, f) { // the region is in another partition, where the role doesn't exist
			c.faults = append(c.faults, Fault{"standby-region", f.Reason})
		}
	}
}

// atBoth returns the statements for the bucket and for its standby. Those that differ only in their resources become one, because a role's
// policies have little room.
func (l Layout) atBoth(statements func(Layout) []Statement) []Statement {
	all := statements(l)
	if l.Standby == (Place{}) {
		return all
	}
	for _, s := range statements(l.atStandby()) {
		at := slices.IndexFunc(all, func(x Statement) bool { return x.Sid == s.Sid && reflect.DeepEqual(x.Condition, s.Condition) })
		if at < 0 {
			s.Sid += "Standby"
			all = append(all, s)
		} else {
			all[at].Resource = sorted(slices.Concat(all[at].Resource, s.Resource))
		}
	}
	return all
}

// copying returns what the role standby may do in one bucket. Like a control node, it can't delete claims and turns, which keep a second
// control plane out, or the audit's archive.
func (l Layout) copying() []Statement {
	all, data, tables := l.ObjectARN("*"), l.ObjectARN("data/*"), l.ObjectARN("tables/*")
	s := []Statement{
		allow("ReadOnly", Strings{all}, "s3:GetObject"), l.putOnce(all), l.listOnly([]string{"s3:ListBucket", "s3:ListBucketMultipartUploads"}, l.Key("*")),
		allow("DeleteCopies", Strings{data, tables, l.ObjectARN("meta/*/journal/*"), l.ObjectARN("meta/standby/*"), l.ObjectARN(Probes + "*")}, "s3:DeleteObject"),
	}
	l.Multipart = true
	return slices.Concat(s, l.parts(data, tables), l.useKey("UseKey", "kms:Decrypt", "kms:GenerateDataKey"))
}
