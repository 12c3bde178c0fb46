package cow

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestMapAndItsCopies behave like plain maps, whichever of them changes.
func TestMapAndItsCopies(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	all, models := []*Map[int, int]{{}}, []map[int]int{{}}
	for step := range 20_000 {
		at, key := random.IntN(len(all)), random.IntN(500)
		m, model := all[at], models[at]
		want, had := model[key]
		got, found := m.Get(key)
		switch random.IntN(4) {
		case 0:
			got, found = m.Delete(key)
			delete(model, key)
		case 1, 2:
			got, found = m.Set(key, step)
			model[key] = step
		}
		if got != want || found != had {
			t.Fatalf("step %d: key %d had %d, %v, want %d, %v", step, key, got, found, want, had)
		}
		if step%2000 == 1999 {
			all, models = append(all, m.Copy()), append(models, maps.Clone(model))
		}
	}
	for at, m := range all {
		checkOrder(t, m, models[at])
	}
}

func checkOrder(t *testing.T, m *Map[int, int], model map[int]int) {
	t.Helper()
	keys := slices.Sorted(maps.Keys(model))
	var values, seen []int
	for _, key := range keys {
		values = append(values, model[key])
	}
	if m.Len() != len(keys) || !slices.Equal(m.Keys(), keys) || !slices.Equal(m.Values(), values) {
		t.Fatalf("the map has %v: %v, want %v: %v", m.Keys(), m.Values(), keys, values)
	}
	if key, value, found := m.Max(); !found || key != slices.Max(keys) || value != model[key] {
		t.Errorf("Max returns %d, %d, %v", key, value, found)
	}
	takeTwo := func(_, value int) bool {
		seen = append(seen, value)
		return len(seen)%2 == 1
	}
	m.Scan(takeTwo)
	m.Ascend(keys[5], takeTwo)
	m.Descend(keys[5], takeTwo)
	if want := []int{values[0], values[1], values[5], values[6], values[5], values[4]}; !slices.Equal(seen, want) {
		t.Errorf("Scan, Ascend and Descend give %v, want %v", seen, want)
	}
}
