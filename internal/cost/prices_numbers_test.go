package cost

import (
	"regexp"
	"testing"
)

func TestLeadingZerosInPricesMeanNothing(t *testing.T) {
	file := regexp.MustCompile(`(?m)^month_hours:.*$`).ReplaceAll(pricesFile, []byte("month_hours: 0720"))
	p, err := ParsePrices(file)
	if err != nil {
		t.Fatal(err)
	}
	if p.MonthHours != 720 {
		t.Errorf("a month has %v hours, want 720", p.MonthHours)
	}
}
