package hcl

import policy "github.com/isthmusdata/isthmus/iam/policy"

func Document(name string, d policy.Document) string { panic(0) }
