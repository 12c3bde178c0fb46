package filter

// Others returns the leaves of a source that the rules don't name, by whether they pass. With an envelope, they are columns.
func (r *Rules) Others(leaves []Leaf) (passing, withheld []string) {
	seen := map[string]bool{}
	for _, l := range leaves {
		path := withoutStar(l.Path)
		if r.envelope != nil {
			_, path = cutRow(path)
		}
		named := &r.value
		for i := 0; named != nil && i < len(path); i++ {
			named = named.Fields[path[i]]
		}
		if named != nil || seen[path.String()] {
			continue
		}
		if seen[path.String()] = true; r.Shows(Part{Path: path}) {
			passing = append(passing, path.String())
		} else {
			withheld = append(withheld, path.String())
		}
	}
	return passing, withheld
}
