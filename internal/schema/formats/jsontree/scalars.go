package jsontree

import (
	"encoding/base64"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"
)

// MaxDigits limits the length and the exponent of a number.
const MaxDigits = 1100

// Split returns the shortest digits, with their sign, for which a JSON number equals digits × 10^exponent.
func Split(number string) (digits string, exponent int) {
	if i := strings.IndexAny(number, "eE"); i >= 0 {
		exponent, _ = strconv.Atoi(number[i+1:]) // the parser has checked it
		number = number[:i]
	}
	whole, fraction, _ := strings.Cut(number, ".")
	all := strings.TrimLeft(whole+fraction, "-0")
	if digits = strings.TrimRight(all, "0"); digits == "" {
		return "0", 0
	}
	exponent += len(all) - len(digits) - len(fraction)
	if number[0] == '-' {
		digits = "-" + digits
	}
	return digits, exponent
}

// NormalNumber returns one spelling for all equal numbers.
func NormalNumber(number string) string {
	if len(number) <= 20 && number != "-0" && strings.IndexFunc(number, func(c rune) bool { return c == '.' || c > '9' }) < 0 {
		return number
	}
	digits, exponent := Split(number)
	if exponent < -20 || exponent > 20 {
		return digits + "e" + strconv.Itoa(exponent)
	}
	return scaled(digits, -exponent)
}

func scaled(digits string, scale int) string {
	switch {
	case scale <= 0 && digits == "0":
		return digits
	case scale <= 0:
		return digits + strings.Repeat("0", -scale)
	case digits[0] == '-':
		return "-" + scaled(digits[1:], scale)
	}
	digits = strings.Repeat("0", max(0, scale+1-len(digits))) + digits
	return digits[:len(digits)-scale] + "." + digits[len(digits)-scale:]
}

// Numeric reports whether the value is a number, or a string with one.
func (v Value) Numeric() bool { return v.Text() != "" && numberLength(v.Text()) == len(v.Text()) }

// Int returns a whole number of so many bits, also from a string.
func (v Value) Int(bits int) (int64, error) {
	if v.Numeric() {
		if n, err := strconv.ParseInt(NormalNumber(v.Text()), 10, bits); err == nil {
			return n, nil
		}
	}
	return 0, v.Want(fmt.Sprintf("a whole number of %d bits", bits))
}

// Uint is Int without a sign.
func (v Value) Uint(bits int) (uint64, error) {
	if v.Numeric() {
		if n, err := strconv.ParseUint(NormalNumber(v.Text()), 10, bits); err == nil {
			return n, nil
		}
	}
	return 0, v.Want(fmt.Sprintf("a whole number of %d bits without a sign", bits))
}

// Float is the inverse of AppendFloat.
func (v Value) Float(bits int) (float64, error) {
	if len(v.Text()) <= MaxDigits {
		if f, err := strconv.ParseFloat(v.Text(), bits); err == nil {
			return f, nil
		}
	}
	return 0, v.Want(fmt.Sprintf("a number of %d bits", bits))
}

// AppendFloat appends a number, or a string for what JSON has no number for.
func AppendFloat(b []byte, f float64, bits int) []byte {
	switch size := math.Abs(f); {
	case math.IsNaN(f):
		return append(b, `"NaN"`...)
	case math.IsInf(f, 1):
		return append(b, `"Infinity"`...)
	case math.IsInf(f, -1):
		return append(b, `"-Infinity"`...)
	case size != 0 && (size < 1e-6 || size >= 1e21):
		return strconv.AppendFloat(b, f, 'e', -1, bits)
	}
	return strconv.AppendFloat(b, f, 'f', -1, bits)
}

// Bytes is the inverse of AppendBytes.
func (v Value) Bytes() ([]byte, error) {
	if b, err := base64.StdEncoding.DecodeString(v.Text()); err == nil && v.Kind() == String {
		return b, nil
	}
	return nil, v.Want("bytes in base64")
}

// AppendBytes appends a string in base64.
func AppendBytes(b, data []byte) []byte {
	return append(base64.StdEncoding.AppendEncode(append(b, '"'), data), '"')
}

// Decimal returns value × 10^scale in two's complement, high byte first. It never rounds.
func (v Value) Decimal(precision, scale int) ([]byte, error) {
	if !v.Numeric() {
		return nil, v.Want("a decimal number")
	}
	digits, exponent := Split(v.Text())
	if exponent += scale; exponent < 0 {
		return nil, v.Want(fmt.Sprintf("at most %d digits after the point", scale))
	} else if digits != "0" && len(strings.TrimPrefix(digits, "-"))+exponent > precision {
		return nil, v.Want(fmt.Sprintf("at most %d digits before the point", precision-scale))
	}
	n, _ := new(big.Int).SetString(scaled(digits, -exponent), 10)
	var flip byte
	if n.Sign() < 0 {
		n.Not(n)
		flip = 0xff
	}
	b := n.FillBytes(make([]byte, n.BitLen()/8+1))
	for i := range b {
		b[i] ^= flip
	}
	return b, nil
}

// AppendDecimal is the inverse of Decimal.
func AppendDecimal(b, unscaled []byte, scale int) ([]byte, error) {
	if len(unscaled) > MaxDigits/2 || scale > MaxDigits || scale < -MaxDigits {
		return nil, fmt.Errorf("the decimal has more than %d digits", MaxDigits)
	}
	n := new(big.Int).SetBytes(unscaled)
	if len(unscaled) > 0 && unscaled[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(unscaled))))
	}
	return append(b, scaled(n.String(), scale)...), nil
}

// Time reads a date with or without a time of day. Without a zone it is UTC.
func (v Value) Time() (time.Time, error) {
	if len(v.Str()) < 64 {
		text := strings.Replace(strings.ToUpper(strings.TrimSpace(v.Str())), " ", "T", 1)
		for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", time.DateOnly} {
			if t, err := time.Parse(layout, text); err == nil {
				return t, nil
			}
		}
	}
	return time.Time{}, v.Want(`a date or time such as "2026-03-01" or "2026-03-01T12:00:00Z"`)
}
