package clusterfile

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// Filter says what a mirror gets of its source.
type Filter struct {
	Place
	Format            string   `yaml:"format" doc:"How values are written: json, or registry for Avro, Protobuf or JSON with the id of a schema."`
	Envelope          string   `yaml:"envelope" doc:"debezium: values are changes of rows, and paths name columns. A row that leaves the conditions is deleted. debezium-full: and the table has REPLICA IDENTITY FULL."`
	Where             []string `yaml:"where" empty:"opens" doc:"Conditions that a record must all meet, such as tenant=acme, 'region in eu,uk' or 'id in file ids.txt'. That file is beside this one or below it, and has one value in each line."`
	Lists             Lists    `yaml:"lists" doc:"The values of the lists that where names, as export writes them in place of a file."`
	Keep              []string `yaml:"keep" empty:"opens" doc:"The parts that pass, such as items.sku, '@key' or '@header.trace'. With keep or hash, all others are dropped. '*' includes future fields, unless it covers a hashed one."`
	Hash              []string `yaml:"hash" empty:"opens" doc:"The parts that pass as keyed hashes."`
	Drop              []string `yaml:"drop" empty:"opens" doc:"Fields that don't pass, while the others of the source's schema do. A mirror that exists gains no field this way."`
	KeepRest          bool     `yaml:"keep_rest" doc:"The fields of the source's schema pass, apart from those in hash and drop. A mirror that exists gains no field this way."`
	SecretFingerprint string   `yaml:"secret_fingerprint" doc:"Of the agents' secret for hashes. Default: the one that the mirror has, or else that of the group's running agents."`
}

func (f *Filter) tidy() error {
	f.Keep, f.Hash, f.Drop = splitItems(f.Keep...), splitItems(f.Hash...), splitItems(f.Drop...)
	if err := f.readFiles(); err != nil {
		return f.Fault("where", err)
	}
	if f.Rest() {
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

// Lists are the values of lists, by their names.
type Lists map[string]block

// ListsOf converts the lists that have their values.
func ListsOf(all []*mirrorpb.List) (lists Lists) {
	for _, l := range all {
		if l.GetValues() == "" {
			continue
		}
		if lists == nil {
			lists = Lists{}
		}
		lists[l.GetName()] = block(l.GetValues())
	}
	return lists
}

func (l Lists) proto() (all []*mirrorpb.List) {
	for name, values := range l {
		all = append(all, &mirrorpb.List{Name: name, Values: strings.TrimSpace(string(values))})
	}
	return all
}

// readFiles stays in the folder of the YAML file, or a pull request could have a pipeline store its own keys as a list.
func (f *Filter) readFiles() error {
	where, lists, err := filter.ReadFiles(f.Where, func(path string) ([]byte, error) {
		file, err := os.OpenInRoot(filepath.Dir(f.Source.Path), strings.ReplaceAll(path, `\`, "/"))
		if err != nil {
			return nil, fmt.Errorf("a file of values must be beside this file or below it: %w", err)
		}
		defer file.Close()
		return userfile.ReadFrom(path, file, filter.MaxListFile)
	})
	f.Where, f.Lists = where, ListsOf(append(lists, f.Lists.proto()...))
	return err
}

// Rest reports whether the filter asks for the source's other fields. It is false for nil.
func (f *Filter) Rest() bool { return f != nil && (f.KeepRest || len(f.Drop) > 0) }

// NeedsFields reports whether stars in Keep have yet to be replaced by the source's fields.
func (f *Filter) NeedsFields() bool { return f.Rest() || filter.CoversHash(f.Proto()) }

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
	return &mirrorpb.Filter{
		Format: f.Format, Envelope: f.Envelope, Where: f.Where, Keep: f.Keep, Hash: f.Hash, SecretFingerprint: f.SecretFingerprint,
		Lists: filter.NamedLists(f.Where, f.Lists.proto()...),
	}
}

func filterOf(f *mirrorpb.Filter) *Filter {
	if f == nil {
		return nil
	}
	return &Filter{
		Format: f.GetFormat(), Envelope: f.GetEnvelope(), Where: f.GetWhere(), Keep: f.GetKeep(), Hash: f.GetHash(), SecretFingerprint: f.GetSecretFingerprint(),
		Lists: ListsOf(f.GetLists()),
	}
}
