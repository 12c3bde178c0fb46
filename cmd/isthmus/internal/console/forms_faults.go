package console

import (
	"regexp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
)

var (
	flagInText = regexp.MustCompile(`(^|[\s(])--[a-z][a-z-]*`)
	// advisedCommand is a command inside a message, which ends with its line or its brackets.
	advisedCommand = regexp.MustCompile(`\bisthmus [a-z][^)\n]*`)
	clause         = regexp.MustCompile(`.+?(?:[.:;] |$)`)
	// flagAsAlternative ends a clause whose other advice can be followed without it.
	flagAsAlternative = regexp.MustCompile(`, or [^.:;\x00]* --[a-z][^.:;\x00]*`)
	partnerCommand    = regexp.MustCompile(`:\s+(?:` + play.Variable + `=\S+ )?(isthmus (?:invite create|revoke) (\S+) .*)$`)
)

// offerRemedy replaces the command at the end of an error by a link, if another form runs that command.
func (v *visit) offerRemedy(f *form, text string) string {
	found := partnerCommand.FindStringSubmatch(text)
	if found == nil {
		return text
	}
	remedy, exists := v.partnerFormFor(found[2], found[1], f.Back)
	if !exists {
		return text
	}
	f.Remedy = []choice{remedy}
	return strings.TrimSuffix(text, found[0]) + ":"
}

// inFormsWords words a command's error for its form. A flag becomes the label of its field. Advice to give a flag for which the form has no
// field makes way for the command, which a terminal can run with that flag. Other commands that the error names stay as they are.
func (f *form) inFormsWords(text string) string {
	var lines []string
	lacksField := false
	for line := range strings.SplitSeq(text, "\n") {
		commands := advisedCommand.FindAllString(line, -1)
		var kept string
		for _, part := range clause.FindAllString(advisedCommand.ReplaceAllString(line, "\x00"), -1) {
			part = flagAsAlternative.ReplaceAllString(flagInText.ReplaceAllStringFunc(part, f.labelOf), "")
			advisesFlag := flagInText.MatchString(part)
			for range strings.Count(part, "\x00") {
				part, commands = strings.Replace(part, "\x00", commands[0], 1), commands[1:]
			}
			if lacksField = lacksField || advisesFlag; !advisesFlag {
				kept += part
			}
		}
		lines = append(lines, strings.TrimRight(kept, ":; "))
		if strings.HasSuffix(line, ":") && strings.HasSuffix(kept, ":") { // it introduces the next line
			lines[len(lines)-1] = kept
		}
	}
	if lacksField {
		lines = append(lines, "The form has no field for what this needs. In a terminal, this command says more:", "  "+shownCommand(f.Args()))
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}

// labelOf replaces the flag at the end of a text by the label of its field, if the form has one.
func (f *form) labelOf(text string) string {
	before, flag, _ := strings.Cut(text, "--")
	at := slices.IndexFunc(f.Fields, func(x *field) bool { return x.Label != "" && (x.flag == flag || (x.flag == "" && x.Name == flag)) })
	switch {
	case at >= 0:
		return before + "“" + f.Fields[at].Label + "”"
	case f.Filter != nil && filterLabels[flag] != "":
		return before + filterLabels[flag]
	}
	return text
}

// filterLabels name the parts of a form's filter, by their flags.
var filterLabels = map[string]string{
	"where": "the condition", "keep": "the kept field", "hash": "the hashed field",
	"drop": "“Drop”", "keep-rest": "“Keep the rest”", "envelope": "“Changes from Debezium”",
}
