package main

import (
	"strings"
	"testing"
)

func TestSpreadOfTheRounds(t *testing.T) {
	r := &Result{Samples: []Sample{{Case: "once", System: Isthmus, MBPerCPUSecond: 100}}}
	for _, v := range []float64{500, 450, 525} {
		r.Samples = append(r.Samples, Sample{Case: "load", System: Isthmus, MBPerCPUSecond: v}, Sample{Case: "load", System: KafkaRF1, MBPerCPUSecond: 400})
	}
	var b strings.Builder
	if err := r.printSpread(&b); err != nil {
		t.Fatal(err)
	}
	_, rows, _ := strings.Cut(b.String(), "\n")
	if got := strings.Join(strings.Fields(rows), " "); got != "load 450 to 525 (15 %) 400 to 400 (0 %)" {
		t.Errorf("got:\n%s", &b)
	}
}
