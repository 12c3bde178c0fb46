package standin

import (
	"bytes"
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/policy/eval"
)

const maxPlaintext = 4096 // bytes that KMS encrypts

// useKey serves Encrypt, Decrypt and GenerateDataKey. A ciphertext begins with the ARN of its key and a space.
func (a *stsRequest) useKey(rw http.ResponseWriter, action string, r kmsRequest) *fault {
	named, sealed, _ := bytes.Cut(r.CiphertextBlob, []byte(" "))
	switch {
	case action == "Decrypt" && r.KeyID != "" && materialOf(r.KeyID) != materialOf(string(named)):
		return faultf(http.StatusBadRequest, "IncorrectKeyException", "The key ID in the request does not identify the key of the ciphertext.")
	case action == "Decrypt":
		r.KeyID = cmp.Or(r.KeyID, string(named))
	case action == "GenerateDataKey" && r.KeySpec == "AES_256":
		r.Plaintext = make([]byte, 32)
		_, _ = rand.Read(r.Plaintext) // never fails
	case action == "GenerateDataKey" || len(r.Plaintext) == 0 || len(r.Plaintext) > maxPlaintext:
		return validation("Write the KeySpec AES_256, or a Plaintext of 1 to %d bytes.", maxPlaintext)
	}
	if f := a.mayUseKey("kms:"+action, r); f != nil {
		return f
	}
	bound := fmt.Appendf(nil, "%s %q", materialOf(r.KeyID), r.EncryptionContext) // fmt sorts a map
	answer := map[string]any{"KeyId": r.KeyID}
	if action == "Decrypt" {
		var err error
		if r.Plaintext, err = a.sealer.Open(nil, nil, sealed, bound); err != nil {
			return faultf(http.StatusBadRequest, "InvalidCiphertextException", "The ciphertext or its encryption context is not valid.")
		}
	} else {
		answer["CiphertextBlob"] = a.sealer.Seal([]byte(r.KeyID+" "), nil, r.Plaintext, bound)
	}
	if action != "Encrypt" {
		answer["Plaintext"] = r.Plaintext
	}
	respondJSON(rw, http.StatusOK, answer)
	return nil
}

// materialOf names the secret behind a key. The replicas of a multi-Region key share it, so theirs has no region.
func materialOf(arn string) string {
	parts := strings.Split(arn, ":")
	if len(parts) == 6 && strings.HasPrefix(parts[5], "key/mrk-") {
		parts[3] = ""
	}
	return strings.Join(parts, ":")
}

// mayUseKey decides a request to KMS itself. The key's policy must allow it. The identity's must too, unless the key's names the identity.
func (a *stsRequest) mayUseKey(action string, r kmsRequest) *fault {
	a.mu.Lock()
	doc, exists := a.keyPolicies[r.KeyID]
	a.mu.Unlock()
	if !exists || !strings.Contains(r.KeyID, ":kms:"+a.who.region+":") {
		return faultf(http.StatusBadRequest, "NotFoundException", "Key '%s' does not exist in %s", r.KeyID, a.who.region)
	}
	keys, owner := a.keys(a.r, a.who), accountIn(r.KeyID)
	keys["kms:CallerAccount"], keys["aws:ResourceAccount"] = []string{a.who.account}, []string{owner}
	keys["kms:EncryptionContextKeys"] = slices.Collect(maps.Keys(r.EncryptionContext))
	for name, value := range r.EncryptionContext {
		keys["kms:EncryptionContext:"+name] = []string{value}
	}
	request, docs := eval.Request{Action: action, Resource: r.KeyID, Context: keys}, []policy.Document{doc}
	if f := a.decide(a.event, a.who, docs, owner, request); f != nil {
		return faultf(http.StatusBadRequest, "AccessDeniedException", "%s", f.message)
	}
	if d := eval.Evaluate(eval.Set{Resource: docs, Principal: a.who.arn}, request); !d.Allowed() {
		a.event.By = d.String()
		return faultf(http.StatusBadRequest, "AccessDeniedException", "User: %s is not authorized to perform: %s on resource: %s because no resource-based policy allows the %[2]s action",
			a.who.arn, action, r.KeyID)
	}
	return nil
}

// newSealer returns the cipher behind all keys of a World.
func newSealer() cipher.AEAD {
	secret := sha256.Sum256([]byte(random(32)))
	block, err := aes.NewCipher(secret[:])
	if err != nil {
		panic(err) // the key has a valid size
	}
	sealer, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		panic(err) // the cipher is AES
	}
	return sealer
}
