package sim

import "testing"

func TestI15ShareGroups(t *testing.T) { check(t, Series{Seeds: 5, Scenario: runShareGroups}) }
