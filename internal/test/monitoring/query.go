package monitoring

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// The parts of a PromQL query that have names in them. promtool checks the rest of the grammar.
var (
	quoted   = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	grouping = regexp.MustCompile(`\b(?:by|without|on|ignoring|group_left|group_right) ?\(([^)]*)\)`)
	// A word, and what follows it: the parenthesis of a function, or matchers and a range.
	term    = regexp.MustCompile(`\b([A-Za-z_]\w*)( ?\()?(\{[^}]*\})?(\[[^\]]*\])?`)
	matcher = regexp.MustCompile(`(\w+) ?(?:=~|!~|!=|=)`)

	operators = []string{"and", "or", "unless", "bool", "sum", "min", "max", "avg", "count"}
	ofCounter = []string{"rate", "irate", "increase"}
)

// lookup returns the metric that a series belongs to, and whether the series only grows.
func (d Definitions) lookup(series string) (name string, m definition, grows, ok bool) {
	if m, ok := d[series]; ok {
		return series, m, m.kind == counter, m.kind != histogram
	}
	for _, suffix := range []string{"_bucket", "_sum", "_count"} {
		if name, found := strings.CutSuffix(series, suffix); found && d[name].kind == histogram {
			m := d[name]
			if suffix == "_bucket" {
				m.labels = append(slices.Clone(m.labels), "le")
			}
			return name, m, true, true
		}
	}
	return "", definition{}, false, false
}

// meant returns the definition that a selector reads. Where processes give one name several meanings, the matchers must name a
// label that only one of them has.
func (m definition) meant(matchers string) (only definition, ok bool) {
	all := append(slices.Clone(m.others), m)
	for _, l := range matcher.FindAllStringSubmatch(matchers, -1) {
		lacks := func(o definition) bool { return !slices.Contains(o.labels, l[1]) }
		if having := slices.DeleteFunc(slices.Clone(all), lacks); len(having) > 0 {
			all = having
		}
	}
	only = all[len(all)-1]
	return only, !slices.ContainsFunc(all, func(o definition) bool { return o.help != only.help })
}

// check compares a query with the definitions, and returns the name and help of each metric in it. shown are the labels that its
// legend or summary uses.
func (d Definitions) check(query string, shown []string) (help []string, err error) {
	var faults []error
	bare := quoted.ReplaceAllString(query, `""`)
	known := slices.Clone(targetLabels)
	function := ""
	for _, t := range term.FindAllStringSubmatch(grouping.ReplaceAllString(bare, " "), -1) {
		series, isFunction, matchers := t[1], t[2] != "", t[3]
		if isFunction || slices.Contains(operators, series) {
			function = series
			continue
		}
		name, m, grows, ok := d.lookup(series)
		switch asCounter := slices.Contains(ofCounter, function); {
		case !ok:
			faults = append(faults, fmt.Errorf("no process has the series %s", series))
			continue
		case grows && !asCounter:
			faults = append(faults, fmt.Errorf("%s only grows, so it needs rate or increase", series))
		case !grows && asCounter:
			faults = append(faults, fmt.Errorf("%s is a %s, so it has no %s", series, m.kind, function))
		}
		function = ""
		if m, ok = m.meant(matchers); !ok {
			faults = append(faults, fmt.Errorf("%s has several meanings: match a label that only one of them has", series))
		}
		for _, l := range matcher.FindAllStringSubmatch(matchers, -1) {
			if !slices.Contains(m.labels, l[1]) && !slices.Contains(targetLabels, l[1]) {
				faults = append(faults, fmt.Errorf("%s has no label %s", series, l[1]))
			}
		}
		known = append(known, m.labels...)
		help = append(help, "`"+name+"`: "+m.help)
	}
	var grouped []string
	for _, g := range grouping.FindAllStringSubmatch(bare, -1) {
		grouped = append(grouped, words(g[1])...)
	}
	for _, l := range slices.Concat(grouped, shown) {
		if !slices.Contains(known, l) {
			faults = append(faults, fmt.Errorf("no metric of the query has the label %s", l))
		}
	}
	if err := errors.Join(faults...); err != nil {
		return nil, fmt.Errorf("%s: %w", query, err)
	}
	return help, nil
}

// Selectors returns the series that a query reads, each with its matchers.
func Selectors(query string) (all []string) {
	for _, t := range term.FindAllStringSubmatch(grouping.ReplaceAllString(query, " "), -1) {
		if t[2] == "" && (strings.HasPrefix(t[1], "isthmus_") || t[1] == "up") {
			all = append(all, t[1]+t[3])
		}
	}
	return all
}

var placeholder = regexp.MustCompile(`\{\{ ?(?:\$labels\.)?(\w+) ?\}\}`)

// LabelsIn returns the labels in a legend or a summary.
func LabelsIn(text string) (labels []string) {
	for _, p := range placeholder.FindAllStringSubmatch(text, -1) {
		labels = append(labels, p[1])
	}
	return labels
}
