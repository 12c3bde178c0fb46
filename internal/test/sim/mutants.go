package sim

import (
	"fmt"
	"slices"
	"strings"
)

// Mutant is a small fault in the tested code that the simulation must detect. If it does not, a check or a kind of fault
// is missing. The tested code contains nothing about mutants.
type Mutant struct {
	Name   string
	Breaks string // the promise that it breaks
	File   string // below the root of the repository
	In     string // the function, such as "find" or "(*planner).look"
	// Old is a text that the function contains exactly once, best a single expression. New replaces it in a build with
	// mutants. In New, $on is true when this mutant is on. Otherwise New must do what Old does.
	Old, New string
	// Seeds is the number of seeds that must detect it.
	Seeds int
	// World is the only part of a seed that must be played to detect it; nil: all.
	World func(seed uint64) Outcome
}

// Mutants returns all mutants.
func Mutants() []Mutant {
	return slices.Concat(controlMutants, produceMutants, orderMutants, fetchMutants, groupMutants, jobsMutants,
		playedIn(runRestores, restoreMutants), playedIn(runTakeovers, disklessMutants), playedIn(runLogTable, logTableMutants),
		playedIn(runElection, quorumMutants), playedIn(runTransactions, transactionMutants), copiesMutants,
		playedIn(runLosses, lossMutants), playedIn(runTables, tableMutants), playedIn(runShareGroups, shareGroupMutants),
		playedIn(runIsolation, isolationMutants), trimMutants, playedIn(runSchemas, schemaMutants), playedIn(runMirrors, mirrorMutants),
		playedIn(runMirrors, filterMutants), playedIn(runMirrors, recopyMutants), playedIn(runFailover, failoverMutants),
		playedIn(runDerivations, derivedMutants),
		playedIn(runAliases, aliasMutants), playedIn(runAliasesOfOneAgent, aliasOrderMutants),
		playedIn(runDeployments, drainingMutants), playedIn(runBacklog, backlogMutants), playedIn(runLinks, linkMutants),
		decryptionMutants, playedIn(runKeys, keyMutants), playedIn(runStandby, standbyMutants), playedIn(runStandbyRaces, standbyRaceMutants),
		playedIn(runErasures, slices.Concat(erasureMutants, erasedKeyMutants, erasedRowMutants)))
}

func playedIn(world func(seed uint64) Outcome, mutants []Mutant) []Mutant {
	mutants = slices.Clone(mutants)
	for i := range mutants {
		mutants[i].World = world
	}
	return mutants
}

// FindMutant returns the mutant of a name.
func FindMutant(name string) (Mutant, error) {
	all := Mutants()
	if i := slices.IndexFunc(all, func(m Mutant) bool { return m.Name == name }); i >= 0 {
		return all[i], nil
	}
	return Mutant{}, fmt.Errorf("no mutant is called %q: see internal/test/sim/mutants_*.go", name)
}

// MutantTable lists the mutants in Markdown.
func MutantTable() string {
	var b strings.Builder
	b.WriteString("| mutant | breaks | in |\n| --- | --- | --- |\n")
	for _, m := range Mutants() {
		fmt.Fprintf(&b, "| %s | %s | `%s` |\n", m.Name, m.Breaks, m.File)
	}
	return b.String()
}
