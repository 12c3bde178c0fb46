package policy

import (
	"cmp"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/internal/awsregion"
)

// Permission returns what a role may do with one share, in a bucket of the role's own account.
//
// produce can only store new objects below its own group's prefix. It can't read, list or delete, so stolen
// credentials can neither read nor overwrite what the group has stored. fetch can read objects, but not list them, so
// it must know their keys. jobs can also list and delete, write the share's tables, and end the access of their readers.
// control can access only the control plane's objects, and no data. It can delete old parts of the journal, but not the
// turns that keep a second control plane out. It can replace only the pin. For table, it is TablePermission for all tables, without an end.
func Permission(role iam.Role, l Layout) (Document, error) {
	if role == iam.Table {
		return TablePermission(l, []iam.TableScope{{}})
	}
	l = l.whole()
	if err := l.check(role); err != nil {
		return Document{}, err
	}
	all := l.atBoth(func(l Layout) []Statement { return statements(role, l, "data", "tables") })
	if role == iam.Jobs && !l.WithoutConditionalWrites { // servers other than AWS refuse a policy with actions that they don't know
		all = append(all, l.untagTableRoles(cmp.Or(l.Account, "*")))
	}
	return fits(document(all...), "permission policy", LimitPermission)
}

// Session returns the same permission at the bucket for the Policy parameter of AssumeRole. It limits a session even if its role has
// more permissions. It only limits damage: a thief with the source role can leave it out.
func Session(role iam.Role, l Layout) (Document, error) {
	if role == iam.Table {
		return TableSession(l, []iam.TableScope{{}})
	}
	l = l.whole()
	if err := l.check(role); err != nil {
		return Document{}, err
	}
	session := func(folders ...string) Document {
		all := statements(role, l, folders...)
		for i := range all {
			all[i].Sid = "" // session policies must be small
		}
		return document(all...)
	}
	d := session("data", "tables")
	if len(d.JSON()) > LimitSession { // long names fit only with one pattern for both folders. The role's own policy is exact
		d = session("*")
	}
	return fits(d, "session policy", LimitSession)
}

// statements returns what a role may do at the bucket. folders are those of the cluster in which the role jobs works on its share.
func statements(role iam.Role, l Layout, folders ...string) []Statement {
	l.Multipart = l.Multipart || role == iam.Jobs // compaction stores large objects in parts
	share := l.ObjectARN("data/" + l.Share + "/*")
	probes := l.ObjectARN(Probes + "*")
	switch role {
	case iam.Produce:
		own := l.ObjectARN("data/" + l.Share + "/" + l.Group + "/*")
		s := append([]Statement{l.putOnce(own, probes)}, l.parts(own)...)
		return append(s, l.useKey("UseKey", "kms:Decrypt", "kms:GenerateDataKey")...)
	case iam.Fetch:
		s := []Statement{allow("ReadOnly", Strings{share, l.ObjectARN(Canary)}, "s3:GetObject")}
		return append(s, l.useKey("DecryptOnly", "kms:Decrypt")...)
	case iam.Jobs:
		var objects, prefixes []string
		for _, folder := range folders {
			objects, prefixes = append(objects, l.ObjectARN(folder+"/"+l.Share+"/*")), append(prefixes, l.Key(folder+"/"+l.Share+"/*"))
		}
		objects, prefixes = append(objects, probes), append(prefixes, l.Key(Probes+"*"))
		s := []Statement{allow("ReadDelete", objects, "s3:GetObject", "s3:DeleteObject"), l.putOnce(objects...)}
		s = append(s, l.listOnly([]string{"s3:ListBucket", "s3:ListBucketMultipartUploads"}, prefixes...))
		s = append(s, l.parts(objects[0], probes)...) // the files of tables are stored whole
		return append(s, l.useKey("UseKey", "kms:Decrypt", "kms:GenerateDataKey")...)
	case iam.Standby:
		return l.copying()
	case iam.Control:
		meta := l.ObjectARN("meta/*")
		s := []Statement{
			allow("ReadOnly", Strings{meta}, "s3:GetObject"), l.putOnce(meta), l.listOnly([]string{"s3:ListBucket"}, l.Key("meta/*")),
			allow("DeleteJournal", Strings{l.ObjectARN("meta/*/journal/*")}, "s3:DeleteObject"),
			allow("PublishPin", Strings{l.ObjectARN(Pin)}, "s3:PutObject"), // a new authority replaces it
		}
		return append(s, l.useKey("UseKey", "kms:Decrypt", "kms:GenerateDataKey")...)
	}
	return nil
}

func allow(sid string, resource Strings, actions ...string) Statement {
	return Statement{Sid: sid, Effect: "Allow", Action: actions, Resource: resource}
}

// putOnce allows only new objects: a PUT must have If-None-Match, for which S3 accepts only *.
func (l Layout) putOnce(resource ...string) Statement {
	s := allow("PutOnceOnly", resource, "s3:PutObject")
	if l.WithoutConditionalWrites {
		s.Sid = "PutAndOverwrite"
		return s
	}
	s.Condition = Conditions{"Null": {"s3:if-none-match": {"false"}}}
	return s
}

// parts allows multipart uploads. Only the last request of an upload creates an object, so the others need no
// If-None-Match.
func (l Layout) parts(resource ...string) []Statement {
	if !l.Multipart {
		return nil
	}
	upload := allow("MultipartParts", resource, "s3:PutObject")
	upload.Condition = Conditions{"Bool": {"s3:ObjectCreationOperation": {"false"}}}
	return []Statement{upload, allow("AbortMultipart", resource, "s3:AbortMultipartUpload")}
}

// listOnly allows listing keys only below the prefixes.
func (l Layout) listOnly(actions []string, prefixes ...string) Statement {
	s := allow("ListPrefixOnly", Strings{l.BucketARN()}, actions...)
	s.Condition = Conditions{"StringLike": {"s3:prefix": prefixes}}
	return s
}

// useKey allows using the key through S3 and only for this bucket. The encryption context is the bucket's ARN, because
// the bucket key is on. S3 decrypts a bucket key in the name of a writer too. That reads no object.
func (l Layout) useKey(sid string, actions ...string) []Statement {
	if l.KMSKey == "" {
		return nil
	}
	s := allow(sid, Strings{l.KMSKey}, actions...)
	s.Condition = Conditions{"StringEquals": {"kms:ViaService": {l.viaS3()}, "kms:EncryptionContext:aws:s3:arn": {l.BucketARN()}}}
	return []Statement{s}
}

func (l Layout) viaS3() string {
	p, _ := awsregion.PartitionByID(l.Partition)
	return "s3." + l.Region + "." + p.Domain
}
