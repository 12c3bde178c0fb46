package groupconfig

import (
	"math"
	"testing"
	"time"
)

func TestResets(t *testing.T) {
	for value, want := range map[string]Reset{
		"latest":                            {},
		" earliest\r\n":                     {Earliest: true},
		"by_duration:PT0S":                  {ByDuration: true},
		"by_duration:p1dt2h3m4.5s":          {ByDuration: true, Duration: 26*time.Hour + 3*time.Minute + 4500*time.Millisecond},
		"by_duration:P999999999999999999D":  {ByDuration: true, Duration: math.MaxInt64},
		"by_duration:P106751DT23H47M59.99S": {ByDuration: true, Duration: math.MaxInt64},
	} {
		if got, err := Parse(map[string]string{"share.auto.offset.reset": value}); err != nil || got.Reset != want {
			t.Errorf("%q: %+v, %v", value, got.Reset, err)
		}
	}
	for _, value := range []string{"", "none", "PT1H", "by_duration:", "by_duration:P", "by_duration:P1DT", "by_duration:-PT1H", "by_duration:P1W", "by_duration:1h"} {
		if _, err := Parse(map[string]string{"share.auto.offset.reset": value}); err == nil {
			t.Errorf("%q is accepted", value)
		}
	}
}

// FuzzParse: a value that is accepted means the same as the one that DescribeConfigs shows for it.
func FuzzParse(f *testing.F) {
	for i, k := range Keys() {
		f.Add(uint8(i), " "+k.Default)
	}
	f.Add(uint8(4), "by_duration:P1DT2,5S")
	f.Fuzz(func(t *testing.T, i uint8, value string) {
		k := &keys[int(i)%len(keys)]
		got, err := Parse(map[string]string{k.Name: value})
		if err != nil {
			return
		}
		if again, err := Parse(map[string]string{k.Name: k.Normalize(value)}); err != nil || again != got || got.Reset.Duration < 0 {
			t.Errorf("%s=%q gives %+v, and normalized %+v, %v", k.Name, value, got, again, err)
		}
	})
}
