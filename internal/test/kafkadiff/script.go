package kafkadiff

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
	"go.yaml.in/yaml/v3"
)

// Scripts are the scenarios, and the differences that are meant in all of them.
type Scripts struct {
	scenarios []*scenario
	always    []*meant
	meant     []*meant // all, in the order of the scripts
}

type scenario struct {
	name  string
	alone bool
	steps []*step
}

// step is one request, or with finish the end of one.
type step struct {
	at       string // file and line
	label    string
	key      int16
	versions versions
	fields   *yaml.Node
	keep     [][2]string
	until    [2]string
	conn     string
	start    bool
	finish   bool
	meant    []*meant
}

func (s *step) setup() bool { return s.label == "setup" }

type versions struct{ min, max int16 }

func (v versions) has(version int16) bool { return v.min <= version && version <= v.max }

// meant is a difference that is meant.
type meant struct {
	at                   string
	key                  int16
	versions             versions
	path, kafka, isthmus string
	reason               string
}

var (
	requestLine = regexp.MustCompile(`^([^:{]+): (\w+)(?: (v[\d+-]+))? (\{.*\})([^}]*)$`)
	meantLine   = regexp.MustCompile(`^(?:differs(?: (v[\d+-]+))?|always (\w+)) (\S+) (\S+) (\S+)(?: \| (.+))?$`)
)

// Read reads the scripts in a folder.
func Read(folder string) (*Scripts, error) {
	files, err := filepath.Glob(filepath.Join(folder, "*.txt"))
	if err != nil {
		return nil, err
	}
	all := &Scripts{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		if err := all.parse(filepath.Base(file), string(text)); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (all *Scripts) parse(file, text string) error {
	lines := strings.Split(text, "\n")
	for i := 0; i < len(lines); i++ {
		at, line := fmt.Sprintf("%s:%d", file, i+1), lines[i]
		for ; i+1 < len(lines) && strings.HasPrefix(lines[i+1], " "); i++ {
			line += " " + strings.TrimSpace(lines[i+1])
		}
		if line == "" || line[0] == '#' {
			continue
		}
		if err := all.add(at, line); err != nil {
			return fmt.Errorf("%s: %w", at, err)
		}
	}
	return nil
}

func (all *Scripts) add(at, line string) error {
	words := strings.Fields(line)
	if words[0] == "scenario" && len(words) > 1 {
		all.scenarios = append(all.scenarios, &scenario{name: words[1], alone: words[len(words)-1] == "alone"})
		return nil
	}
	if m := meantLine.FindStringSubmatch(line); m != nil {
		return all.addMeant(at, m)
	}
	if len(all.scenarios) == 0 {
		return errors.New("a scenario must begin first")
	}
	sc := all.scenarios[len(all.scenarios)-1]
	switch {
	case words[0] == "finish" && len(words) == 2:
		sc.steps = append(sc.steps, &step{at: at, finish: true, conn: words[1]})
		return nil
	case words[0] == "topic" && len(words) > 2 && words[1][0] == '$':
		var configs []string
		for _, c := range words[3:] {
			name, value, _ := strings.Cut(c, "=")
			configs = append(configs, fmt.Sprintf("{Name: %s, Value: %q}", name, value))
		}
		line = fmt.Sprintf("setup: CreateTopics {Topics: {Topic: %s, NumPartitions: %s, ReplicationFactor: 1, Configs: [%s]}}", words[1], words[2], strings.Join(configs, ", "))
	}
	s, err := parseStep(at, line)
	if err != nil {
		return err
	}
	sc.steps = append(sc.steps, s)
	return nil
}

func (all *Scripts) addMeant(at string, m []string) (err error) {
	x := &meant{at: at, path: m[3], kafka: m[4], isthmus: m[5], reason: m[6]}
	if x.versions, err = parseVersions(m[1]); err != nil {
		return err
	}
	if x.reason == "" && len(all.meant) == 0 {
		return errors.New("the difference needs a reason")
	} else if x.reason == "" {
		x.reason = all.meant[len(all.meant)-1].reason
	}
	all.meant = append(all.meant, x)
	if m[2] != "" {
		all.always = append(all.always, x)
		x.key, err = keyOf(m[2])
		return err
	}
	if len(all.scenarios) == 0 || len(all.scenarios[len(all.scenarios)-1].steps) == 0 {
		return errors.New("a request must come first")
	}
	steps := all.scenarios[len(all.scenarios)-1].steps
	last := steps[len(steps)-1]
	x.key, last.meant = last.key, append(last.meant, x)
	return nil
}

func parseStep(at, line string) (s *step, err error) {
	m := requestLine.FindStringSubmatch(line)
	if m == nil {
		return nil, fmt.Errorf("cannot read %q", line)
	}
	s = &step{at: at, label: m[1]}
	if s.key, err = keyOf(m[2]); err != nil {
		return nil, err
	}
	if s.versions, err = parseVersions(m[3]); err != nil {
		return nil, err
	}
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(m[4]), &document); err != nil {
		return nil, err
	}
	s.fields = document.Content[0]
	for words := strings.Fields(m[5]); len(words) > 0; words = words[1:] {
		option := words[0]
		if s.start = s.start || option == "start"; option == "start" {
			continue
		}
		if words = words[1:]; len(words) == 0 {
			return nil, fmt.Errorf("the option %s needs a value", option)
		}
		switch left, right, _ := strings.Cut(words[0], "="); option {
		case "keep":
			s.keep = append(s.keep, [2]string{left, right})
		case "until":
			s.until = [2]string{left, right}
		case "on":
			s.conn = left
		default:
			return nil, fmt.Errorf("there is no option %s", option)
		}
	}
	return s, nil
}

func keyOf(name string) (int16, error) {
	for key := range int16(kmsg.MaxKey) + 1 {
		if kmsg.NameForKey(key) == name {
			return key, nil
		}
	}
	return 0, fmt.Errorf("there is no request %s", name)
}

func parseVersions(text string) (versions, error) {
	if text == "" {
		return versions{0, math.MaxInt16}, nil
	}
	first, last, isRange := strings.Cut(strings.Replace(text[1:], "+", "-32767", 1), "-")
	if !isRange {
		last = first
	}
	lowest, err1 := strconv.ParseInt(first, 10, 16)
	highest, err2 := strconv.ParseInt(last, 10, 16)
	return versions{int16(lowest), int16(highest)}, errors.Join(err1, err2)
}

// matches reports whether text fits a pattern in which * stands for any text.
func matches(pattern, text string) bool {
	before, after, wild := strings.Cut(pattern, "*")
	if !wild || !strings.HasPrefix(text, before) {
		return pattern == text
	}
	for i := len(before); i <= len(text); i++ {
		if matches(after, text[i:]) {
			return true
		}
	}
	return false
}
