package seal

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const secret = "3q2+7wABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhs="

func fileWith(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func opened(t *testing.T, name string) *Key {
	t.Helper()
	k, err := Open(name)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// TestKeyFileAsPeopleSaveIt: editors add a BOM, other line ends or spaces, and may save UTF-16.
func TestKeyFileAsPeopleSaveIt(t *testing.T) {
	sealed, err := opened(t, fileWith(t, secret+"\n")).Seal(t.Context(), "id", []byte("the authority"))
	if err != nil || bytes.Contains(sealed, []byte("authority")) {
		t.Fatal(string(sealed), err)
	}
	wide := "\xff\xfe"
	for _, c := range secret {
		wide += string([]byte{byte(c), 0})
	}
	for _, content := range []string{secret, "\ufeff" + secret + "\r\n", "  " + secret + "\n\n", wide} {
		if plain, err := opened(t, fileWith(t, content)).Unseal(t.Context(), "id", sealed); string(plain) != "the authority" {
			t.Errorf("a key saved as %q: %q, %v", content, plain, err)
		}
	}
}

func TestWrongKeyOrClusterIsRefused(t *testing.T) {
	k := opened(t, fileWith(t, secret))
	sealed, err := k.Seal(t.Context(), "id", []byte("x"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := opened(t, fileWith(t, strings.ToLower(secret))).Unseal(t.Context(), "id", sealed); !errors.Is(err, ErrKey) || !strings.Contains(err.Error(), "another key") {
		t.Error(err)
	}
	if _, err := k.Unseal(t.Context(), "another cluster", sealed); !errors.Is(err, ErrKey) {
		t.Error(err)
	}
	if _, err := k.Unseal(t.Context(), "id", sealed[:len(sealed)/2]); !errors.Is(err, ErrKey) {
		t.Error(err)
	}
}

func TestUnusableKeys(t *testing.T) {
	for name, want := range map[string]string{
		fileWith(t, "short"):                  "at least 32",
		filepath.Join(t.TempDir(), "missing"): "openssl rand",
		"arn:aws:s3:::bucket":                 "not the ARN of a KMS key",
		"arn:aws:kms:eu-west-1:1:key/x\u00a0": "",
	} {
		if _, err := Open(name); want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
}

// fakeKMS encrypts keys by adding a prefix, and checks the encryption context.
func fakeKMS(w http.ResponseWriter, r *http.Request) {
	var in struct {
		KeyId             string
		CiphertextBlob    []byte
		EncryptionContext map[string]string
	}
	b, err := io.ReadAll(r.Body)
	if err == nil {
		err = json.Unmarshal(b, &in)
	}
	cluster := in.EncryptionContext["isthmus:cluster"]
	w.Header().Set("Content-Type", "application/x-amz-json-1.1")
	key := bytes.Repeat([]byte{7}, 32)
	prefix := []byte("wrapped for " + cluster + " by " + in.KeyId + ":")
	switch {
	case err != nil || cluster == "":
		w.WriteHeader(http.StatusBadRequest)
	case strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".GenerateDataKey"):
		_ = json.NewEncoder(w).Encode(map[string]any{"Plaintext": key, "CiphertextBlob": append(prefix, key...), "KeyId": in.KeyId})
	case bytes.HasPrefix(in.CiphertextBlob, prefix):
		_ = json.NewEncoder(w).Encode(map[string]any{"Plaintext": bytes.TrimPrefix(in.CiphertextBlob, prefix), "KeyId": in.KeyId})
	default:
		w.WriteHeader(http.StatusBadRequest)
		_, _ = io.WriteString(w, `{"__type":"InvalidCiphertextException"}`)
	}
}

func TestKMS(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(fakeKMS))
	defer server.Close()
	t.Setenv("AWS_ENDPOINT_URL_KMS", server.URL)
	t.Setenv("AWS_ACCESS_KEY_ID", "test")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "test")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	k := opened(t, "arn:aws:kms:eu-west-1:111111111111:key/1234abcd-12ab-34cd-56ef-1234567890ab")
	sealed, err := k.Seal(t.Context(), "id", []byte("the authority"))
	if err != nil {
		t.Fatal(err)
	}
	if plain, err := k.Unseal(t.Context(), "id", sealed); string(plain) != "the authority" {
		t.Errorf("%q, %v", plain, err)
	}
	if _, err := k.Unseal(t.Context(), "another cluster", sealed); err == nil || !strings.Contains(err.Error(), "kms:Decrypt") {
		t.Error(err)
	}
}

func TestOnlyAMultiRegionKeyHasReplicas(t *testing.T) {
	const primary = "arn:aws:kms:eu-west-1:111111111111:key/mrk-1"
	for other, want := range map[string]bool{
		"arn:aws:kms:us-east-1:111111111111:key/mrk-1":     true,
		"arn:aws:kms:us-east-1:111111111111:key/mrk-2":     false,
		"arn:aws:kms:us-east-1:222222222222:key/mrk-1":     false,
		"arn:aws-cn:kms:cn-north-1:111111111111:key/mrk-1": false,
		"file 0123456789ab":                                false,
	} {
		if areReplicas(primary, other) != want {
			t.Errorf("%s: want %v", other, want)
		}
	}
	if areReplicas("arn:aws:kms:eu-west-1:111111111111:key/1", "arn:aws:kms:us-east-1:111111111111:key/1") || areReplicas("file 1", "file 2") {
		t.Error("other keys have replicas")
	}
}
