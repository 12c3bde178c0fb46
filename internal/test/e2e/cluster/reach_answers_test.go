//go:build e2e

package cluster

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// This file compares what the partners get with the answers of access, why, the review and status.

// What keeps a grant from giving anything.
const (
	roleClosed = "role_closed"
	noRole     = "no_role"
	noAgent    = "no agent"

	ifOwnCredentials = "if its own credentials open the bucket" // how texts put noRole
)

// saidWay is an entry of "reach" in the JSON of access and why.
type saidWay struct {
	Group, By, Topic, Obstacle string
	Filters                    []struct{}
}

func (y saidWay) is(a attempt) bool {
	return y.Group == a.group && y.By == a.by && y.Topic == a.topic.name
}

// reachReport is the JSON of access.
type reachReport struct {
	Access []struct {
		Group, Access, Obstacle string
		Allowed                 bool
	}
	ShareReaders []string `json:"share_readers"`
	Filter       *struct{}
	Reach        []saidWay
}

// asked is a command that changes nothing. Several run at once, because the test has little time.
type asked struct{ *process }

func (w *reachWorld) ask(format string, args ...any) asked {
	return asked{w.shop.begin(nil, "", strings.Fields(fmt.Sprintf(format, args...))...)}
}

// answer waits for the command's output. Exit code 1 is a "no" or a problem, and comes with an answer too.
func (a asked) answer() (stdout, both string) {
	code := a.wait()
	if stdout = a.stdout.String(); code > 1 || stdout == "" {
		a.t.Fatalf("%s: exit code %d\n%s", a.process, code, a.stderr.String())
	}
	return stdout, stdout + a.stderr.String()
}

func decodeAnswer[T any](a asked) T {
	stdout, _ := a.answer()
	return decode[T](a.t, stdout)
}

func (w *reachWorld) readState() *reachState {
	grants, bindings, reports := w.ask("grant list -o json"), w.ask("binding list -o json"), map[string]asked{}
	for _, x := range w.topics {
		reports[x.name] = w.ask("access %s -o json", x.name)
	}
	s := &reachState{hasAgent: map[string]bool{}, listed: map[string]reachReport{}}
	s.grants = slices.DeleteFunc(decodeAnswer[[]client.AccessGrant](grants), func(g client.AccessGrant) bool {
		return g.Group == "shop" || (!g.Until.IsZero() && g.Until.Before(time.Now()))
	})
	accounts := w.prober.accounts()
	for _, b := range decodeAnswer[[]client.Binding](bindings) {
		s.hasAgent[b.Group] = accounts[b.Group].Kafka != ""
	}
	for name, report := range reports {
		s.listed[name] = decodeAnswer[reachReport](report)
	}
	return s
}

func (s *reachState) grantsOf(group string) []client.AccessGrant {
	return slices.DeleteFunc(slices.Clone(s.grants), func(g client.AccessGrant) bool { return g.Group != group })
}

func (s *reachState) hasGrantIn(group, share, access string) bool {
	return slices.ContainsFunc(s.grantsOf(group), func(g client.AccessGrant) bool { return g.Share == share && g.Access == access })
}

// obstacle returns why a way that access lists gives nothing, or "".
func (s *reachState) obstacle(a attempt) string {
	for _, y := range s.listed[a.topic.name].Reach {
		if y.is(a) && y.Obstacle == "" && a.by == byAgents && !s.hasAgent[a.group] {
			return noAgent
		} else if y.is(a) {
			return y.Obstacle
		}
	}
	return ""
}

// mayGet reports whether an attempt succeeds, or only an obstacle is in its way.
func (s *reachState) mayGet(a attempt) bool { return s.got.has(a) || s.obstacle(a) != "" }

// isOpen reports whether an attempt succeeds, or will without a further decision of the owner.
func (s *reachState) isOpen(a attempt) bool { return s.mayGet(a) && s.obstacle(a) != roleClosed }

// mustSay compares an answer that claims to be exact.
func (s *reachState) mustSay(a attempt, said bool) error {
	if got := s.got.has(a); got != said {
		return fmt.Errorf("%s: said %t, but the attempt says %t", a, said, got)
	}
	return nil
}

// mustName compares an answer that also names grants with an obstacle.
func (s *reachState) mustName(a attempt, said bool) error {
	if s.obstacle(a) != "" {
		return nil
	}
	return s.mustSay(a, said)
}

// checkWays compares a list of the ways to a topic's records, which includes its mirrors.
func (s *reachState) checkWays(ways []saidWay, x reachTopic, attempts []attempt) error {
	var faults []error
	for _, a := range attempts {
		if a.topic != x && a.topic.source != x.name {
			continue
		}
		i := slices.IndexFunc(ways, func(y saidWay) bool { return y.is(a) && y.Obstacle == "" && (a.by != byAgents || s.hasAgent[a.group]) })
		faults = append(faults, s.mustSay(a, i >= 0))
		if secret, got := s.got[a]; got && i >= 0 && secret != (len(ways[i].Filters) == 0 && s.listed[x.name].Filter == nil) {
			faults = append(faults, fmt.Errorf("%s: the filters are wrong: it gets the secret field: %t", a, secret))
		}
	}
	return errors.Join(faults...)
}

// settle tries until the partners get what the JSON of access lists. Agents and workers learn of a change a moment later.
func (w *reachWorld) settle(s *reachState) {
	eventually.Succeeds(w.t, "access -o json", func() (err error) {
		if s.got, err = w.prober.try(w.attempts()); err != nil {
			return err
		}
		for _, x := range w.topics {
			err = errors.Join(err, s.checkWays(s.listed[x.name].Reach, x, w.attempts()))
		}
		return err
	})
}

// checkAnswers compares all other answers. Only why and the console depend on what agents report, so only they get further chances.
func (w *reachWorld) checkAnswers(s *reachState) {
	review, status, texts, whys := w.ask("access review"), w.ask("status -o json"), map[reachTopic]asked{}, map[attempt]asked{}
	mirrors := w.ask("mirror list -o json")
	for _, x := range w.topics {
		texts[x] = w.ask("access %s", x.name)
	}
	askWhy := func(a attempt) asked { return w.ask("why %s --group %s -o json", a.topic.name, a.group) }
	for _, a := range w.attempts() {
		if a.by == byAgents {
			whys[a] = askWhy(a)
		}
	}
	console := openReachConsole(w.shop)
	must := func(who string, a asked, err error) {
		if _, output := a.answer(); err != nil {
			w.t.Fatalf("%s: %v\nthe partners get %s\n%s", who, err, s.got, output)
		}
	}
	for _, x := range w.topics {
		must("access -o json of "+x.name, texts[x], w.checkAccessJSON(s, x))
		must("access "+x.name, texts[x], w.checkAccessText(s, x, texts[x]))
	}
	must("access review", review, w.checkReview(s, review))
	must("status", status, w.checkStatus(s, status))
	must("mirror list", mirrors, w.checkMirrorList(s, mirrors))
	for a, why := range whys {
		eventually.Succeeds(w.t, "why", func() error {
			err := w.checkWhy(s, a, why)
			if err != nil {
				err, why = fmt.Errorf("%w\n%s", err, why.stdout.String()), askWhy(a)
			}
			return err
		})
	}
	for _, x := range w.topics {
		eventually.Succeeds(w.t, "the console's page of "+x.name, func() error {
			page, ok := console.read(console.browser.Get(console.base + "/topics/" + x.name))
			if err := s.checkTopicPage(page, x, w.attempts()); err != nil || !ok {
				return errors.Join(err, errors.New(textOfPage(page)))
			}
			return nil
		})
	}
	console.stops()
}

func (w *reachWorld) attemptsAt(x reachTopic) []attempt {
	return slices.DeleteFunc(w.attempts(), func(a attempt) bool { return a.topic != x })
}

// checkAccessJSON compares the fields that settle hasn't.
func (w *reachWorld) checkAccessJSON(s *reachState, x reachTopic) error {
	var faults []error
	report := s.listed[x.name]
	for _, a := range w.attemptsAt(x) {
		allowed := false
		for _, row := range report.Access {
			allowed = allowed || (row.Group == a.group && row.Access == a.access() && row.Allowed && row.Obstacle == "")
		}
		switch shareReader := slices.Contains(report.ShareReaders, a.group); a.by {
		case byAgents:
			faults = append(faults, s.mustSay(a, allowed && s.hasAgent[a.group]))
		case byTable:
			faults = append(faults, s.mustSay(a, allowed))
		case byBucket:
			faults = append(faults, s.mustName(a, shareReader))
		}
	}
	return errors.Join(faults...)
}

var columnGap = regexp.MustCompile(` {2,}`)

// tableRows returns the rows below a heading of a text's table, up to an empty line, by the names of their columns.
func tableRows(text, firstColumn string) (rows []map[string]string) {
	var columns []string
	for line := range strings.SplitSeq(text, "\n") {
		switch cells := columnGap.Split(strings.TrimSpace(line), -1); {
		case cells[0] == firstColumn:
			columns = cells
		case line == "":
			columns = nil
		case len(cells) == len(columns):
			row := map[string]string{}
			for i, name := range columns {
				row[name] = cells[i]
			}
			rows = append(rows, row)
		}
	}
	return rows
}

func (w *reachWorld) checkAccessText(s *reachState, x reachTopic, command asked) error {
	var faults []error
	text, withNotes := command.answer()
	for _, a := range w.attemptsAt(x) {
		granted := slices.ContainsFunc(tableRows(text, "GROUP"), func(row map[string]string) bool {
			return row["GROUP"] == a.group && row["ACCESS"] == a.access() && row["BUCKET ROLE"] == a.role()
		})
		besides := slices.ContainsFunc(tableRows(text, "ALSO READ BY"), func(row map[string]string) bool {
			return row["ALSO READ BY"] == a.group && strings.HasPrefix(row["HOW"], "at the bucket") && !strings.Contains(row["HOW"], ifOwnCredentials)
		})
		switch a.by {
		case byAgents:
			faults = append(faults, s.mustSay(a, granted && s.hasAgent[a.group]))
		case byTable:
			faults = append(faults, s.mustSay(a, granted))
		case byBucket:
			faults = append(faults, s.mustSay(a, besides))
		}
	}
	readers := map[string]string{}
	for _, row := range tableRows(text, "MIRROR") {
		readers[row["MIRROR"]] = row["READ BY"]
	}
	return errors.Join(append(faults, w.checkMirrorReaders(s, x.name, readers), w.checkVoids(s, voidsIn(withNotes)))...)
}

func (w *reachWorld) checkMirrorList(s *reachState, command asked) error {
	type mirror struct {
		Topic   string
		Readers []string
	}
	readers := map[string]string{}
	for _, m := range decodeAnswer[[]mirror](command) {
		readers[m.Topic] = strings.Join(m.Readers, ", ")
	}
	return w.checkMirrorReaders(s, "orders", readers)
}

// checkMirrorReaders compares who is said to read each mirror of a source.
func (w *reachWorld) checkMirrorReaders(s *reachState, source string, readers map[string]string) (err error) {
	for _, a := range w.attempts() {
		if !a.topic.isMirror() || a.topic.source != source || a.by != byAgents {
			continue
		}
		ways, named := []attempt{a, a.with(byBucket), a.with(byTable)}, strings.Contains(readers[a.topic.name], a.group)
		if (!named && slices.ContainsFunc(ways, s.got.has)) || (named && !slices.ContainsFunc(ways, s.mayGet)) {
			err = errors.Join(err, fmt.Errorf("the readers of %s are %q, which is wrong for %s", a.topic.name, readers[a.topic.name], a.group))
		}
	}
	return err
}

var (
	voidWarning  = regexp.MustCompile(`[Gg]roup ([a-z]+) can bypass the filter of mirror ([^\s:]+):`)
	leftoverNote = regexp.MustCompile(`has no valid grant to use share \S+ as (\S+), but that role still opens the bucket`)
	// briefLeftoverNote is leftoverNote after a change, without --verbose.
	briefLeftoverNote = regexp.MustCompile(`still opens the bucket of \S+ This closes it: .*? --group (\w+) --role (\w+) --share ([\w-]+)`)
	reviewMirror      = regexp.MustCompile(`The mirror (\S+) in share .* It can be read by (.*)\.`)
)

func voidsIn(text string) (all []voidFilter) {
	for _, match := range voidWarning.FindAllStringSubmatch(text, -1) {
		all = append(all, voidFilter{match[2], match[1]})
	}
	return all
}

func leftoversIn(text string) (roles []string) {
	for _, match := range leftoverNote.FindAllStringSubmatch(text, -1) {
		roles = append(roles, match[1])
	}
	for _, match := range briefLeftoverNote.FindAllStringSubmatch(text, -1) {
		roles = append(roles, playgroundRole(match[3], match[1], match[2]))
	}
	return sortedSet(roles)
}

// opensSource reports whether an attempt gets around filters, now or once there is a role or an agent. A closed role doesn't.
func (s *reachState) opensSource(a attempt) bool { return !a.topic.isMirror() && s.isOpen(a) }

// grantedVoids returns the void filters that a command must have warned of.
func (w *reachWorld) grantedVoids(s *reachState) []voidFilter {
	return w.voidsIf(func(a attempt) bool { return a.by != byBucket && s.mayGet(a) }, s.opensSource)
}

// possibleVoids returns the filters that may be called void.
func (w *reachWorld) possibleVoids(s *reachState) []voidFilter {
	return w.voidsIf(s.mayGet, s.opensSource)
}

// checkVoids returns an error if an answer calls a filter void that holds.
func (w *reachWorld) checkVoids(s *reachState, said []voidFilter) (err error) {
	for _, v := range said {
		if !slices.Contains(w.possibleVoids(s), v) {
			err = errors.Join(err, fmt.Errorf("the filter %v holds, but was said to be void", v))
		}
	}
	return err
}

func (w *reachWorld) checkLeftovers(s *reachState, text string) error {
	if said, tried := leftoversIn(text), w.realLeftovers(s); !slices.Equal(said, tried) {
		return fmt.Errorf("the roles %q read without a grant, but %q were named", tried, said)
	}
	return nil
}

func (w *reachWorld) checkStatus(s *reachState, command asked) error {
	var voids []voidFilter
	for _, f := range decodeAnswer[struct{ Findings []struct{ Text string } }](command).Findings {
		voids = append(voids, voidsIn(f.Text)...)
	}
	return errors.Join(w.checkVoids(s, voids), w.checkLeftovers(s, command.stderr.String()))
}

func (w *reachWorld) checkReview(s *reachState, command asked) error {
	text, _ := command.answer()
	readers := map[string]string{}
	for _, match := range reviewMirror.FindAllStringSubmatch(text, -1) {
		readers[match[1]] = match[2]
	}
	faults := []error{w.checkVoids(s, voidsIn(text)), w.checkLeftovers(s, text), w.checkMirrorReaders(s, "orders", readers)}
	for _, a := range w.attempts() {
		_, ofShare, _ := strings.Cut("\n"+text, "\nshare "+a.topic.share+": ")
		ofShare, _, _ = strings.Cut(ofShare, "\nshare ")
		granted := slices.ContainsFunc(tableRows(ofShare, "GRANT"), func(row map[string]string) bool {
			return row["GROUP"] == a.group && row["ACCESS"] == a.access() && !strings.HasPrefix(row["UNTIL"], "expired") &&
				a.by != byBucket && (row["TOPICS"] == "all" || matchesTopic(row["TOPICS"], a.topic.name))
		})
		if granted && !s.got.has(a) && w.isClosed(s, a) { // a review is of grants, also of those that give nothing now
			continue
		}
		faults = append(faults, s.mustName(a, granted || (a.by == byBucket && slices.Contains(leftoversIn(ofShare), a.role()))))
	}
	return errors.Join(faults...)
}

// isClosed reports whether access lists the role of an attempt as closed, for any topic of the share.
func (w *reachWorld) isClosed(s *reachState, a attempt) bool {
	return slices.ContainsFunc(w.attempts(), func(other attempt) bool { return other.role() == a.role() && s.obstacle(other) == roleClosed })
}

// matchesTopic reports whether a name, or a prefix with a star, stands for a topic.
func matchesTopic(pattern, name string) bool {
	prefix, isPrefix := strings.CutSuffix(pattern, "*")
	return pattern == name || (isPrefix && strings.HasPrefix(name, prefix))
}

func (w *reachWorld) checkWhy(s *reachState, a attempt, command asked) error {
	answer := decodeAnswer[struct {
		Result string
		Checks []struct{ Title, Command string }
		Reach  []saidWay
	}](command)
	own := slices.DeleteFunc(w.attempts(), func(other attempt) bool { return other.group != a.group })
	faults := []error{s.mustSay(a, command.ExitCode() == 0), s.mustSay(a, answer.Result == "yes"), s.checkWays(answer.Reach, a.topic, own)}
	readsMirror := slices.ContainsFunc(own, func(other attempt) bool {
		return other.topic.isMirror() && other.topic.source == a.topic.name && other.by != byBucket && s.got.has(other)
	})
	for _, check := range answer.Checks {
		if readsMirror && containsAny(check.Command, "grant create", "invite create") {
			faults = append(faults, fmt.Errorf("%s: this advice undoes a filter: %s", a, check.Command))
		}
	}
	if w.revoked[a.group] && answer.Checks[0].Title != "The group was revoked" {
		faults = append(faults, fmt.Errorf("%s: the group was revoked, which wasn't said", a))
	}
	return errors.Join(faults...)
}
