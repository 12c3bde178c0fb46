package words

import (
	"fmt"
	"math"

	"github.com/dustin/go-humanize"
)

// Money returns an amount after the sign of its currency, such as "$1,235", "$7.90" or "< $0.01".
func Money(sign string, amount float64) string {
	switch {
	case amount >= 100:
		return sign + humanize.Comma(int64(math.Round(amount)))
	case amount > 0 && amount < 0.005:
		return "< " + sign + "0.01"
	}
	return fmt.Sprintf("%s%.2f", sign, amount)
}
