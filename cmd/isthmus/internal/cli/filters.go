package cli

import (
	"context"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Filter is a flag that narrows a list.
type Filter[T any] struct {
	Flag string
	// Select returns the test for one value of the flag.
	Select func(ctx context.Context, o *Operator, value string) (func(T) bool, error)
}

// By returns a filter that compares a name.
func By[T any](flag string, nameOf func(T) string) Filter[T] {
	return ByAny(flag, func(x T) []string { return []string{nameOf(x)} })
}

// ByAny is By for things with several such names.
func ByAny[T any](flag string, namesOf func(T) []string) Filter[T] {
	return Filter[T]{flag, func(_ context.Context, _ *Operator, name string) (func(T) bool, error) {
		return func(x T) bool { return slices.Contains(namesOf(x), name) }, nil
	}}
}

// AddFilters adds flags to a command, and returns the function that keeps what matches one value of each. Variables don't set them:
// ISTHMUS_GROUP is meant for an agent, and must not hide grants.
func AddFilters[T any](cmd *cobra.Command, filters ...Filter[T]) func(context.Context, *Operator, []T) ([]T, error) {
	values := make([][]string, len(filters))
	AddOnlyTyped(cmd.Flags(), func(flags *pflag.FlagSet) {
		for i, f := range filters {
			flags.StringSliceVar(&values[i], f.Flag, nil, "only those for this "+f.Flag+"; can be repeated")
		}
	})
	return func(ctx context.Context, o *Operator, all []T) ([]T, error) {
		kept := append([]T{}, all...)
		for i, f := range filters {
			var tests []func(T) bool
			for _, value := range values[i] {
				matches, err := f.Select(ctx, o, value)
				if err != nil {
					return nil, err
				}
				if tests = append(tests, matches); !slices.ContainsFunc(all, matches) {
					o.NoteUnknown(ctx, f.Flag, value)
				}
			}
			kept = slices.DeleteFunc(kept, func(x T) bool {
				return len(tests) > 0 && !slices.ContainsFunc(tests, func(matches func(T) bool) bool { return matches(x) })
			})
		}
		return kept, nil
	}
}
