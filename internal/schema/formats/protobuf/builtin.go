package protobuf

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"github.com/bufbuild/protocompile"
)

var (
	metaUnknown = regexp.MustCompile(`unknown extension \.?confluent\.\w+_meta`).MatchString
	metaOption  = regexp.MustCompile(`\(\s*\.?(confluent\.\w+_meta)\s*\)`)
	hidesMeta   = regexp.MustCompile(`\bpackage\s+[\w.]+\.confluent\b`).MatchString
)

// withMeta adds the import of Confluent's options, which its converter for Kafka Connect omits. The import comes last to keep line numbers.
func withMeta(text string, m *meter) string {
	if hidesMeta(text) { // in the package io.confluent.shop, compilers look for io.confluent.field_meta
		text = metaOption.ReplaceAllString(text, "(.$1)")
	}
	if _, imports, err := parseText(rootName, text, m); err == nil && metaOption.MatchString(text) && imports["confluent/meta.proto"] == nil {
		text += "\nimport \"confluent/meta.proto\";\n"
	}
	return text // if it doesn't parse, the compiler says why
}

// BuiltIn reports whether a file can be imported without a reference.
func BuiltIn(name string) bool {
	_, err := standard(name)
	return err == nil || common(name) != ""
}

// standard finds the files that come with Protobuf itself.
func standard(name string) (protocompile.SearchResult, error) {
	return protocompile.WithStandardImports(protocompile.CompositeResolver{}).FindFileByPath(name)
}

// common returns the text of a file of Confluent or Google that serializers don't register, or "".
func common(name string) string {
	body := declarations(name)
	if body == "" {
		return ""
	}
	return fmt.Sprintf(`syntax = "proto3"; package %s; %s`, strings.ReplaceAll(path.Dir(name), "/", "."), body)
}

// numbered numbers a list of fields or symbols.
func numbered(first int, list string) (text string) {
	for i, item := range strings.Split(list, ", ") {
		text += fmt.Sprintf("%s = %d; ", item, first+i)
	}
	return text
}

func declarations(name string) string {
	message := func(name, fields string) string { return "message " + name + " { " + numbered(1, fields) + "} " }
	enum := func(name, symbols string) string { return "enum " + name + " { " + numbered(0, symbols) + "} " }
	switch name {
	case "confluent/meta.proto":
		return `import "google/protobuf/descriptor.proto";
			extend google.protobuf.FileOptions { Meta file_meta = 1088; }
			extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
			extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
			extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
			extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }` +
			"message Meta {" + numbered(1, "string doc, map<string,string> params, repeated string tags, repeated Rule rules") +
			message("Rule", "string name, string doc, string expr, string sql") + "}"
	case "confluent/type/variant.proto":
		return message("Variant", "bytes metadata, bytes value")
	case "confluent/type/decimal.proto":
		return message("Decimal", "bytes value, uint32 precision, int32 scale")
	case "confluent/types/decimal.proto": // as clients outside Java spell it
		return `import public "confluent/type/decimal.proto";`
	case "google/type/calendar_period.proto":
		return enum("CalendarPeriod", "CALENDAR_PERIOD_UNSPECIFIED, DAY, WEEK, FORTNIGHT, MONTH, QUARTER, HALF, YEAR")
	case "google/type/color.proto":
		return `import "google/protobuf/wrappers.proto";` + message("Color", "float red, float green, float blue, google.protobuf.FloatValue alpha")
	case "google/type/date.proto":
		return message("Date", "int32 year, int32 month, int32 day")
	case "google/type/datetime.proto":
		return `import "google/protobuf/duration.proto"; message DateTime {` +
			numbered(1, "int32 year, int32 month, int32 day, int32 hours, int32 minutes, int32 seconds, int32 nanos") +
			"oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; } }" + message("TimeZone", "string id, string version")
	case "google/type/dayofweek.proto":
		return enum("DayOfWeek", "DAY_OF_WEEK_UNSPECIFIED, MONDAY, TUESDAY, WEDNESDAY, THURSDAY, FRIDAY, SATURDAY, SUNDAY")
	case "google/type/decimal.proto":
		return message("Decimal", "string value")
	case "google/type/expr.proto":
		return message("Expr", "string expression, string title, string description, string location")
	case "google/type/fraction.proto":
		return message("Fraction", "int64 numerator, int64 denominator")
	case "google/type/interval.proto":
		return `import "google/protobuf/timestamp.proto";` + message("Interval", "google.protobuf.Timestamp start_time, google.protobuf.Timestamp end_time")
	case "google/type/latlng.proto":
		return message("LatLng", "double latitude, double longitude")
	case "google/type/localized_text.proto":
		return message("LocalizedText", "string text, string language_code")
	case "google/type/money.proto":
		return message("Money", "string currency_code, int64 units, int32 nanos")
	case "google/type/month.proto":
		return enum("Month", "MONTH_UNSPECIFIED, JANUARY, FEBRUARY, MARCH, APRIL, MAY, JUNE, JULY, AUGUST, SEPTEMBER, OCTOBER, NOVEMBER, DECEMBER")
	case "google/type/phone_number.proto":
		return "message PhoneNumber {" + message("ShortCode", "string region_code, string number") +
			"oneof kind { string e164_number = 1; ShortCode short_code = 2; } string extension = 3; }"
	case "google/type/postal_address.proto":
		return message("PostalAddress", "int32 revision, string region_code, string language_code, string postal_code, string sorting_code, "+
			"string administrative_area, string locality, string sublocality, repeated string address_lines, repeated string recipients, string organization")
	case "google/type/quaternion.proto":
		return message("Quaternion", "double x, double y, double z, double w")
	case "google/type/timeofday.proto":
		return message("TimeOfDay", "int32 hours, int32 minutes, int32 seconds, int32 nanos")
	}
	return ""
}
