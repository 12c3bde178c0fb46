package data

import (
	"cmp"
	"errors"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

// alias is a flag that sets another flag.
type alias struct {
	flags *pflag.FlagSet
	name  string
	value string // the value to set; if empty, the value given
}

// String implements pflag.Value.
func (a alias) String() string { return "" }

// Type implements pflag.Value.
func (a alias) Type() string { return cli.AliasType }

// Set implements pflag.Value.
func (a alias) Set(s string) error { return a.flags.Set(a.Sets(s)) }

// Sets implements cli.Alias.
func (a alias) Sets(typed string) (name, value string) { return a.name, cmp.Or(a.value, typed) }

// addAlias adds a hidden flag that does the same as the flag called name. The letter may be empty.
func addAlias(f *pflag.FlagSet, name, also, letter string) {
	f.AddFlag(&pflag.Flag{Name: also, Shorthand: letter, Value: alias{flags: f, name: name}, NoOptDefVal: f.Lookup(name).NoOptDefVal, Hidden: true})
}

// addAdvice adds a hidden flag that isthmus doesn't have. Its error says what to use instead.
func addAdvice(f *pflag.FlagSet, name, letter, instead string) {
	f.AddFlag(&pflag.Flag{Name: name, Shorthand: letter, Value: advice(instead), Hidden: true})
}

type advice string

// String implements pflag.Value.
func (a advice) String() string { return "" }

// Type implements pflag.Value.
func (a advice) Type() string { return cli.AliasType }

// Set implements pflag.Value.
func (a advice) Set(string) error { return errors.New(string(a)) }
