package main

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
)

// spread says how far the rounds of a case differ in MB per CPU-second: the least, the most, and their distance as a part of the median.
// It is empty without two rounds.
func (r *Result) spread(name string, s System) string {
	all, median := r.values(name, s, perCPU), r.Median(name, s, perCPU)
	if len(all) < 2 || median == 0 {
		return ""
	}
	least, most := slices.Min(all), slices.Max(all)
	return fmt.Sprintf("%.0f to %.0f (%.0f %%)", least, most, (most-least)/median*100)
}

// printSpread writes the spreads, with one line for each case that has one.
func (r *Result) printSpread(w io.Writer) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	head := "rounds, MB/CPU-s\tisthmus\tkafka-rf1\tkafka-rf3\n"
	for _, name := range r.names() {
		if own := r.spread(name, Isthmus); own != "" {
			fmt.Fprintf(t, "%s%s\t%s\t%s\t%s\n", head, name, own, r.spread(name, KafkaRF1), r.spread(name, KafkaRF3))
			head = ""
		}
	}
	return t.Flush()
}
