package clusterfile

import (
	"errors"
	"math"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// Filter says what a mirror gets of its source.
type Filter struct {
	Place
	Format            string   `yaml:"format" doc:"How values are written: json, or registry for Avro, Protobuf or JSON with the id of a schema."`
	Where             []string `yaml:"where" doc:"Conditions that a record must all meet, such as tenant=acme or 'region in eu,uk'."`
	Keep              []string `yaml:"keep" doc:"The parts that pass, such as items.sku, '@key' or '@header.trace'. With keep or hash, all others are dropped. '*' includes future fields."`
	Hash              []string `yaml:"hash" doc:"The parts that pass as keyed hashes."`
	SecretFingerprint string   `yaml:"secret_fingerprint" doc:"Of the agents' secret for hashes. Default: the one that the mirror has, or else that of the group's running agents."`
}

func (f *Filter) tidy() error {
	if err := f.refuseEmpty("format", "where", "keep", "hash"); err != nil {
		return err
	}
	f.Keep, f.Hash = splitItems(f.Keep...), splitItems(f.Hash...)
	tidy := filter.Normalize(f.Proto())
	if tidy == nil {
		return f.Faultf("", "it filters nothing: add where, keep or hash")
	}
	place := f.Place
	*f = *filterOf(tidy)
	f.Place = place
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

// refuseEmpty refuses fields and items without a value, as a template leaves them for a variable that isn't set. Elsewhere they count as
// missing, but here that would let more pass.
func (p Place) refuseEmpty(names ...string) (err error) {
	empty := func(n *yaml.Node) bool {
		n = resolved(n)
		return isNull(n) || (len(n.Content) == 0 && strings.TrimSpace(n.Value) == "")
	}
	d := decoder{source: p.Source, faults: &Faults{}, left: math.MaxInt} // the entry is decoded, so its merges are sound and bounded
	d.pairs(p.node, "", 0, func(key, value *yaml.Node) {
		lacks := empty(value) || (value.Kind == yaml.SequenceNode && slices.ContainsFunc(value.Content, empty)) ||
			(value.Kind == yaml.ScalarNode && slices.Contains(splitItems(value.Value), ""))
		if lacks && err == nil && slices.Contains(names, key.Value) {
			err = p.Faultf(key.Value, "it is empty, or has an empty item: give it a value, or remove the field")
		}
	})
	return err
}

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
	return &mirrorpb.Filter{Format: f.Format, Where: f.Where, Keep: f.Keep, Hash: f.Hash, SecretFingerprint: f.SecretFingerprint}
}

func filterOf(f *mirrorpb.Filter) *Filter {
	if f == nil {
		return nil
	}
	return &Filter{Format: f.GetFormat(), Where: f.GetWhere(), Keep: f.GetKeep(), Hash: f.GetHash(), SecretFingerprint: f.GetSecretFingerprint()}
}
