package invite

import "testing"

func TestParseServer(t *testing.T) {
	for typed, want := range map[string]string{
		"Kafka1.Example.": "kafka1.example:9092", " kafka1:9093\r\n": "kafka1:9093", "SASL_SSL://kafka1:9093": "kafka1:9093",
		"10.0.0.1": "10.0.0.1:9092", "fd00::1": "[fd00::1]:9092", "[fd00::1]": "[fd00::1]:9092", "[fd00::1]:1": "[fd00::1]:1",
		"": "", "*.example": "", "0.0.0.0": "", "::": "", ":9092": "", "a..b": "", "a b": "", "kafka1:x": "", "10.0.0.300": "", "https://kafka1": "",
	} {
		if got, err := ParseServer(typed); (err == nil) != (want != "") || (err == nil && got != want) {
			t.Errorf("%q: %q, %v; want %q", typed, got, err, want)
		}
	}
}
