package mirrors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// FilterFlags holds the flags that describe a filter.
type FilterFlags struct {
	flags                   *pflag.FlagSet
	format, envelope        string
	where, keep, hash, drop []string
	keepRest                bool
	lists                   []*mirrorpb.List // from the files that where has named
	brokers                 *brokers.Config  // for a sample of the source's records
}

// AddFilterFlags adds them. Variables don't set them, because ISTHMUS_FORMAT and ISTHMUS_WHERE are meant for other commands.
func AddFilterFlags(flags *pflag.FlagSet, at *brokers.Config) *FilterFlags {
	x := &FilterFlags{flags: flags, brokers: at}
	cli.AddOnlyTyped(x.flags, func(f *pflag.FlagSet) {
		f.StringVar(&x.format, "format", "", "how the mirror's filter reads values: json, or registry for those with the id of a schema (default: that of the source's records)")
		f.StringVar(&x.envelope, "envelope", "", "debezium: values are changes of rows, and paths name columns; debezium-full: and the table has REPLICA IDENTITY FULL; or none")
		f.StringArrayVar(&x.where, "where", nil, "mirror only records with tenant=acme, the same with !=, <, <=, >, >=, 'region in eu,uk' or 'id in file ids.txt'; can be repeated, and all must hold")
		// The lists are split here, because other lists drop an empty item in silence.
		f.StringArrayVar(&x.keep, "keep", nil, "mirror only these parts, such as id,items.sku,@key,@header.trace; * and customer.* include future fields, unless they cover a hashed one; can be repeated")
		f.StringArrayVar(&x.hash, "hash", nil, "mirror these parts as keyed hashes, such as @key,customer.id, and drop what is not kept or hashed; can be repeated")
		f.StringArrayVar(&x.drop, "drop", nil, "mirror the fields that the source has today, except these, such as email,customer.phone; can be repeated")
		f.BoolVar(&x.keepRest, "keep-rest", false, "mirror the fields that the source has today, apart from those in --hash, and none that is added or renamed later")
	})
	return x
}

// Given reports whether one of the flags is there, even with an empty value.
func (x *FilterFlags) Given() bool {
	return slices.ContainsFunc([]string{"format", "envelope", "where", "keep", "hash", "drop", "keep-rest"}, x.flags.Changed)
}

// asksForRest reports whether the stars in the result of Over have yet to be expanded. It is false for nil.
func (x *FilterFlags) asksForRest() bool { return x != nil && (x.keepRest || len(x.drop) > 0) }

// Over returns a filter in which each given flag has replaced its part of was. The result may still lack format and fingerprint.
func (x *FilterFlags) Over(was *mirrorpb.Filter) (*mirrorpb.Filter, error) {
	if !x.Given() {
		return filter.Normalize(was), nil
	}
	if err := x.readFiles(); err != nil {
		return nil, usage.Error{Err: fmt.Errorf("--where: %w", err)}
	}
	var faults []error
	take := func(name, example string, typed, otherwise []string) []string {
		if !x.flags.Changed(name) {
			return otherwise
		}
		typed = slices.Clone(typed)
		for i, text := range typed { // $(cat FILE) keeps a byte order mark, with which a path would match nothing
			typed[i] = strings.ReplaceAll(text, "\ufeff", "")
		}
		if slices.ContainsFunc(typed, func(text string) bool { return strings.TrimSpace(text) == "" }) {
			faults = append(faults, fmt.Errorf("--%s has an empty value, as from a variable that isn't set or a comma too many: write it as in --%[1]s %s", name, example))
		}
		return typed
	}
	keep := take("keep", "id,total", splitLists(x.keep), was.GetKeep())
	if x.drop = take("drop", "email,phone", splitLists(x.drop), nil); x.asksForRest() {
		keep = filter.WithStar(keep, x.keepRest)
	}
	f := filter.Normalize(&mirrorpb.Filter{
		Format: take("format", "json", []string{x.format}, []string{was.GetFormat()})[0], Where: take("where", "tenant=acme", x.where, was.GetWhere()),
		Keep: keep, Hash: take("hash", "@key,customer.id", splitLists(x.hash), was.GetHash()),
		Lists:             slices.Concat(x.lists, was.GetLists()),
		SecretFingerprint: was.GetSecretFingerprint(), Envelope: take("envelope", filter.Debezium, []string{x.envelope}, []string{was.GetEnvelope()})[0],
	})
	switch _, err := filter.Parse(f); {
	case len(faults) > 0:
		return nil, usage.Error{Err: errors.Join(faults...)}
	case f == nil:
		return nil, usage.Error{Err: errors.New("--format or --envelope alone filters nothing: add --where, --keep or --hash")}
	case x.asksForRest(): // a field may be both kept and hashed until then
	case err != nil && !errors.Is(err, filter.ErrNoFormat):
		return nil, usage.Error{Err: fmt.Errorf("--%w", err)}
	}
	return f, nil
}

// readFiles replaces the files in the conditions by their lists. So each is read once, as a pipe must be.
func (x *FilterFlags) readFiles() error {
	where, lists, err := filter.ReadFiles(x.where, func(path string) ([]byte, error) { return userfile.Read(path, filter.MaxListFile) })
	if err == nil {
		x.where, x.lists = where, append(x.lists, lists...)
	}
	return err
}

func (x *FilterFlags) reachable(ctx context.Context) bool {
	return x != nil && Reachable(ctx, x.flags, x.brokers)
}

// CheckSame returns an error, which ends with a remedy, if the flags ask for another filter than a mirror has.
func (x *FilterFlags) CheckSame(ctx context.Context, o *cli.Operator, s *mirrorpb.Status, remedy string) error {
	asked, err := x.Over(nil)
	if err != nil || asked == nil {
		return err
	}
	have := s.GetMirror().GetSettings().GetFilter()
	c, err := Look(ctx, o)
	if err = cmp.Or(err, ReadLists(ctx, o.Client, s.GetTopic(), have)); err != nil {
		return err
	}
	filter.FillLists(asked, have.GetLists())
	if asked, err = (&Plan{}).expand(ctx, o, c, x, existing(s, s.GetMirror().GetSettings()).origin(s.GetMirror().GetSource()), filter.Rest{Have: have, Repeated: true}, asked); err != nil {
		return err
	}
	return otherFilter(s.GetTopic(), have, asked, remedy)
}

// CheckStrayWord finds a word of a command line that directly follows a list of paths, as in --hash email phone. Such a word becomes the
// name of a mirror or grant. Beside a * or the rest, the field that was meant would pass as it is, so the command is refused. Otherwise it
// is only warned of, because released scripts may put a name there.
func CheckStrayWord(flags *pflag.FlagSet, warnTo io.Writer, line []string) error {
	if flags.Lookup("hash") == nil { // the command takes no filter
		return nil
	}
	keep, err := flags.GetStringArray("keep")
	if err != nil {
		return err
	}
	keepsUnnamed := flags.Changed("drop") || flags.Changed("keep-rest") ||
		slices.ContainsFunc(splitLists(keep), func(path string) bool { return strings.HasSuffix(strings.TrimSpace(path), "*") })
	for i, word := range line {
		flag, value, joined := strings.Cut(word, "=")
		next := line[i+1:]
		if !joined && len(next) > 0 {
			value, next = next[0], next[1:]
		}
		if !slices.Contains([]string{"--hash", "--keep", "--drop"}, flag) || len(next) == 0 || !slices.Contains(flags.Args(), next[0]) {
			continue
		}
		text := fmt.Sprintf("%q follows %s, but is taken for a name and not for a field: write %[2]s %[3]s, or put the name before the flags",
			next[0], flag, shell.Quote(strings.TrimSuffix(value, ",")+","+next[0]))
		if flag == "--drop" || (flag == "--hash" && keepsUnnamed) {
			return usage.Error{Err: errors.New(text)}
		}
		fmt.Fprintln(warnTo, "warning:", printable.Line(text))
	}
	return nil
}

func splitLists(lists []string) (items []string) {
	for _, list := range lists {
		items = append(items, strings.Split(cli.OneLine(strings.TrimSpace(list)), ",")...)
	}
	return items
}

// SameFilter reports whether a mirror has the filter that was asked for. Order and secret don't count, nor does a format that is left out.
func SameFilter(have, asked *mirrorpb.Filter) bool {
	same := func(a, b []string) bool {
		return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
	}
	return (have == nil) == (asked == nil) && (asked.GetFormat() == "" || asked.GetFormat() == have.GetFormat()) && have.GetEnvelope() == asked.GetEnvelope() &&
		same(have.GetWhere(), asked.GetWhere()) && same(have.GetKeep(), asked.GetKeep()) && same(have.GetHash(), asked.GetHash())
}
