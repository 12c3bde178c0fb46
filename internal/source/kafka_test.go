package source

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

const kafkaStart = "kafka:\n  brokers: [k.example.com:9092]\n  topics: [orders]\n  "

func TestErrorsOfKafkaNameTheCauseAndNoSecret(t *testing.T) {
	const user = kafkaStart + "user: u\n  password: hunter2\n  "
	for _, c := range [][2]string{
		{"kafka: {topics: [a]}", "kafka: brokers"},
		{"kafka: {brokers: {k: hunter2}}", "line 1 is not as expected"},
		{"kafka: {brokers: 'SSL://k:1', topics: a, tls: false}", "need TLS"},
		{kafkaStart + "username: hunter2", "did you mean user?"},
		{"registry: {username: hunter2}", "did you mean user?"},
		{"kafka: {bootstrap.servers: 'k:1'}", "did you mean brokers?"},
		{"kafka: {brokers: [k]}", "HOST:PORT"},
		{"kafka: {brokers: ['k:1', 'u:hunter2@k:1']}", "number 2"},
		{"kafka: {brokers: ['EXTERNAL://k:1']}", "the name of a listener"},
		{"kafka: {brokers: ['k:1']}", "may leave"},
		{"kafka: {brokers: ['k:1'], topics: ['^a+']}", "can match no topic"},
		{kafkaStart + "sasl: hunter2", "unknown key sasl"},
		{kafkaStart + "mechanism: hunter2", "choose plain"},
		{kafkaStart + "mechanism: plain", "needs user"},
		{kafkaStart + "mechanism: aws-msk-iam", "region"},
		{kafkaStart + "region: eu-west-1", "aws-msk-iam"},
		{kafkaStart + "password: hunter2", "both or neither"},
		{kafkaStart + "tls-key: k", "both or neither"},
		{kafkaStart + "tls-ca: absent", "kafka: tls-ca"},
		{kafkaStart + "tls-ca: c\n  tls: false", "need TLS"},
		{kafkaStart + "user: u\n  password-file: absent", "absent"},
		{kafkaStart + "tls-cert: s.yaml\n  tls-key: |\n    -----BEGIN X-----\n    hunter2", "path of a file"},
		{kafkaStart + "tls-ca: -----BEGIN X----- hunter2", "path of a file"},
		{user + "password-file: f", "only one"},
		{user + "mechanism: PLAIN", "readable"},
		{user + "mechanism: aws-msk-iam", "leave out user"},
	} {
		if _, err := Read(write(t, t.TempDir(), "s.yaml", c[0])); err == nil || !strings.Contains(err.Error(), c[1]) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v, want %q", c[0], err, c[1])
		}
	}
}

func TestKafkaAsPeoplePasteIt(t *testing.T) {
	const first = "b-1.shop.c2.kafka.eu-west-1.amazonaws.com:9098"
	s, err := parse([]byte("kafka: {brokers: ['" + first + ", b:2'], topics: [' shop.* '], mechanism: AWS_MSK_IAM}"))
	if err != nil {
		t.Fatal(err)
	}
	if k := s.Kafka; !slices.Equal(k.Brokers, []string{first, "b:2"}) || k.Region != "eu-west-1" || !*k.UseTLS || !k.MayLeave("shop.a") || k.MayLeave("shops") {
		t.Errorf("%+v", k)
	}
}

func TestAPlainPasswordStaysOnThisMachine(t *testing.T) {
	s, err := parse([]byte("kafka: {brokers: ['localhost:1'], topics: [a], mechanism: plain, user: u, password: p}"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Kafka.TLS("advertised.example.com:9092"); !errors.Is(err, errReadable) {
		t.Error(err)
	}
}

func TestTheProtocolOfAnAddressDecidesAboutTLS(t *testing.T) {
	for protocol, want := range map[string]bool{"": false, "PLAINTEXT://": false, "SASL_PLAINTEXT://": false, "ssl://": true, "SASL_SSL://": true} {
		s, err := parse([]byte("kafka:\n  brokers: a:1, " + protocol + "b:2\n  topics: orders\n"))
		if err != nil {
			t.Fatal(protocol, err)
		}
		config, err := s.Kafka.TLS("a:1")
		if err != nil || (config != nil) != want || !slices.Equal(s.Kafka.Brokers, []string{"a:1", "b:2"}) || !s.Kafka.MayLeave("orders") {
			t.Errorf("%s: %+v, %v", protocol, s.Kafka, err)
		}
	}
}
