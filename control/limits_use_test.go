package control

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
)

// withoutWarning has the limits that LimitUses leaves out, by the reason why they need no warning.
var withoutWarning = map[string]string{
	"it limits one request or one value": `MaxTopicPartitions MaxTopicConfigBytes MaxOffsetMetadata MaxTransactionTime MaxLosers MaxExtentBytes
		MaxAddress MaxAgent MaxChain MaxDecisions MaxFreshness MaxGap MaxGroupName MaxIdentity MaxInt32 MaxInt64 maxAudiences maxClusterID
		maxExternalID maxFileFaults MaxFilterBytes MaxListBytes MaxListValues maxLabelBytes maxLongText maxMirrorOffset maxPrefix maxPrefixes maxRegion maxResourceBytes
		maxShareRoles maxTablesHash maxShortText maxSourceBytes maxTokenLife MaxInt MaxSkip maxPatternReaders`,
	"it limits one topic or consumer group":           `MaxGroupBytes MaxShareGroupMembers MaxShareGroupTopics MaxOfSource MaxOfTopic maxOfHeaders`,
	"only the person who adds one more is refused":    `maxOwnerFilterBytes maxOwnerListBytes maxOwnerListValues maxWaitingRequests maxGuestUsers MaxPatterns MaxRegistries`,
	"it limits owners, and an operator may exceed it": `maxTopics maxPartitions`,
	"old entries give way":                            `MaxNodes MaxAuditEvents`,
	"waiting makes room":                              `MaxUnanswered maxRequestsADay`,
}

// TestEveryLimitWarns fails for a limit that neither LimitUses nor withoutWarning has. It knows the fields of Limits, and finds the
// constants in the functions that refuse something as over a limit.
func TestEveryLimitWarns(t *testing.T) {
	name := regexp.MustCompile(`\b[mM]ax[A-Z]\w*\b[^(:]`)
	refuses := regexp.MustCompile(`PolicyViolation|OverLimit|NotPermitted|limittext\.`)
	limits, covered := map[string]string{}, map[string]bool{}
	for f := range reflect.TypeFor[base.Limits]().Fields() {
		if strings.HasPrefix(f.Name, "Max") {
			limits[f.Name] = "Limits"
		}
	}
	for _, pattern := range []string{"*.go", "access/*.go", "internal/registry/*.go"} {
		files, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range slices.DeleteFunc(files, func(file string) bool { return strings.HasSuffix(file, "_test.go") }) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			code := regexp.MustCompile(`(?m)//.*$`).ReplaceAllString(string(text), "")
			for declaration := range strings.SplitSeq(code, "\n}\n") {
				lists := filepath.Base(file) == "limits_use.go" || strings.Contains(declaration, "var budgetKindOf") || strings.Contains(declaration, ") limitOf(")
				for _, found := range name.FindAllString(declaration, -1) {
					if limit := found[:len(found)-1]; lists {
						covered[limit] = true
					} else if refuses.MatchString(declaration) {
						limits[limit] = file
					}
				}
			}
		}
	}
	for _, names := range withoutWarning {
		for limit := range strings.FieldsSeq(names) {
			if limits[limit] == "" || covered[limit] {
				t.Errorf("withoutWarning has %s, which is no limit or has a warning", limit)
			}
			covered[limit] = true
		}
	}
	for _, limit := range slices.Sorted(maps.Keys(limits)) {
		if !covered[limit] {
			t.Errorf("%s in %s has no warning: add it to limits_use.go, or to withoutWarning if it can't fill up", limit, limits[limit])
		}
	}
}

// TestEveryBudgetWarnsAt80Percent also covers the cluster's limit of which each budget is a part.
func TestEveryBudgetWarnsAt80Percent(t *testing.T) {
	for b := range budgetKinds {
		a := newAccounts(t, Rules, "rival", "prod")
		most := a.s.budgetOf("prod", b)
		for _, used := range []int64{(most*4+4)/5 - 1, (most*4 + 4) / 5, most} {
			a.s.budgets.of("prod").of[b], a.s.transactions.eviction.open["prod"] = used, 0
			if b == transactionalBudget {
				a.s.transactions.eviction.open["prod"] = int(used)
			}
			near := slices.DeleteFunc(a.s.LimitUses(func(int) {}), func(u base.LimitUse) bool { return !u.Near() })
			if used*5 < most*4 {
				if len(near) != 0 {
					t.Errorf("%s: %d of %d warn: %q", b, used, most, near)
				}
				continue
			}
			advice := fmt.Sprintf("its budget is %d, raise it with isthmus group alter prod --%s", most, budgetKindOf[b].name)
			if len(near) != 1 || !strings.HasSuffix(near[0].Warning(), advice) || near[0].Problem() != (used == most) {
				t.Errorf("%s: at %d of %d the warnings are %q", b, used, most, near)
			}
		}
		if !slices.ContainsFunc(a.s.clusterUses(), func(u base.LimitUse) bool { return u.Name == b.String() && (u.Option != "" || u.Advice != "") }) {
			t.Errorf("%s: the cluster's limit is missing, or says nothing about what helps", b)
		}
	}
}

// TestLimitsHaveDistinctLabels: a repeated series would fail the whole scrape.
func TestLimitsHaveDistinctLabels(t *testing.T) {
	a := newAccounts(t, Rules, "rival", "prod")
	a.s.budgets.poolOf("prod")
	seen := map[string]bool{}
	for _, u := range slices.Concat(a.s.clusterUses(), a.s.groupUses("prod"), a.s.shareUses("prod"), a.s.access.ShareUses(func(int) {})) {
		labels := fmt.Sprintf("%s/%s/%s", u.Name, u.Group, u.Share)
		if seen[labels] || u.Name == "" {
			t.Errorf("%q has no name, or the labels of another limit", u)
		}
		seen[labels] = true
	}
}

func TestIdleTransactionalIDsDoNotWarn(t *testing.T) {
	a := newAccounts(t, Rules, "rival", "prod")
	for range 50 {
		a.must(a.initTransactions("prod", a.name("t"), 1000))
	}
	if reached, near := a.s.BudgetWarnings(); len(reached)+len(near) != 0 {
		t.Errorf("warnings: %q %q", reached, near)
	}
}

func TestAPoolFullOfIdleIDsWarnsWithoutBlamingAGroup(t *testing.T) {
	w := newInviting(t)
	w.do("", invitationOf("line", "lab", "orders", awsAccount(3)))
	w.do("", acceptanceOf("line", awsUser(3, "ann")))
	w.s.budgets.poolOf("orders").of[transactionalBudget] = w.s.poolSize("orders", transactionalBudget) // by other groups
	near := slices.DeleteFunc(w.s.LimitUses(func(int) {}), func(u base.LimitUse) bool { return !u.Near() })
	if w.s.budgetOf("lab", transactionalBudget) != 0 || len(near) != 1 || near[0].Share != "orders" || near[0].Problem() {
		t.Errorf("the warnings are %q", near)
	}
}
