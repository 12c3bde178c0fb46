package clusterfile

import (
	"errors"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// Filter says what a mirror gets of its source.
type Filter struct {
	Place
	Format            string   `yaml:"format" doc:"How values are written: json, or registry for Avro, Protobuf or JSON with the id of a schema."`
	Envelope          string   `yaml:"envelope" doc:"debezium: values are changes of rows, and paths name columns. A row that leaves the conditions is deleted. debezium-full: and the table has REPLICA IDENTITY FULL."`
	Where             []string `yaml:"where" empty:"opens" doc:"Conditions that a record must all meet, such as tenant=acme or 'region in eu,uk'."`
	Keep              []string `yaml:"keep" empty:"opens" doc:"The parts that pass, such as items.sku, '@key' or '@header.trace'. With keep or hash, all others are dropped. '*' includes future fields."`
	Hash              []string `yaml:"hash" empty:"opens" doc:"The parts that pass as keyed hashes."`
	Drop              []string `yaml:"drop" empty:"opens" doc:"Fields that don't pass, while the others of the source's schema do. A mirror that exists gains no field this way."`
	KeepRest          bool     `yaml:"keep_rest" doc:"The fields of the source's schema pass, apart from those in hash and drop. A mirror that exists gains no field this way."`
	SecretFingerprint string   `yaml:"secret_fingerprint" doc:"Of the agents' secret for hashes. Default: the one that the mirror has, or else that of the group's running agents."`
}

func (f *Filter) tidy() error {
	f.Keep, f.Hash, f.Drop = splitItems(f.Keep...), splitItems(f.Hash...), splitItems(f.Drop...)
	if f.AsksForRest() {
		f.Keep = filter.WithStar(f.Keep, f.KeepRest)
	}
	tidy := filter.Normalize(f.Proto())
	if tidy == nil {
		return f.Faultf("", "it filters nothing: add where, keep or hash")
	}
	f.Format, f.Envelope, f.SecretFingerprint = tidy.GetFormat(), tidy.GetEnvelope(), tidy.GetSecretFingerprint()
	f.Where, f.Keep, f.Hash = tidy.GetWhere(), tidy.GetKeep(), tidy.GetHash()
	_, err := filter.Parse(tidy)
	if err == nil {
		return nil
	}
	name, why, _ := strings.Cut(err.Error(), ": ")
	if name == "where" {
		why += ". Write the conditions as a list, each in quotes"
	}
	return f.Fault(name, errors.New(why))
}

// AsksForRest reports whether the stars in Keep have yet to be replaced by the source's fields. It is false for nil.
func (f *Filter) AsksForRest() bool { return f != nil && (f.KeepRest || len(f.Drop) > 0) }

// splitItems splits at commas, as flags do. Taken for one path, 'email, phone' would hash nothing.
func splitItems(lists ...string) (items []string) {
	for _, list := range lists {
		for item := range strings.SplitSeq(cli.OneLine(strings.TrimSpace(list)), ",") {
			items = append(items, strings.TrimSpace(item))
		}
	}
	return items
}

// Proto converts the entry for the control plane. It returns nil for nil.
func (f *Filter) Proto() *mirrorpb.Filter {
	if f == nil {
		return nil
	}
	return &mirrorpb.Filter{Format: f.Format, Envelope: f.Envelope, Where: f.Where, Keep: f.Keep, Hash: f.Hash, SecretFingerprint: f.SecretFingerprint}
}

func filterOf(f *mirrorpb.Filter) *Filter {
	if f == nil {
		return nil
	}
	return &Filter{Format: f.GetFormat(), Envelope: f.GetEnvelope(), Where: f.GetWhere(), Keep: f.GetKeep(), Hash: f.GetHash(), SecretFingerprint: f.GetSecretFingerprint()}
}
