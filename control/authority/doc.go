// Package authority is a cluster's certificate authority. It also signs session tokens and issues the nonces for proofs
// of identity.
//
// # Guarantees
//
//   - Keys are created at the first start and never replaced, because every agent would need a new pin. Certificates
//     and tokens therefore survive a restart.
//   - Keys leave the node only for other control nodes of the cluster, or encrypted.
//   - Only the public key of a certificate request is used. The control plane sets everything else.
//   - A second authority signs what agents present to Kafka clients, so no agent can pass as a control node.
//   - A token is decoded only after its signature is verified, and is valid for one cluster only.
//   - A nonce is valid for one proof, for one minute, and only at the leader that issued it.
//
// # Terms
//
//	pin     "sha256:" and the hash of a certificate, by which a client recognises the authority
//	claims  the content of a token
//	invite  a token that lets one control node join the cluster
//	epoch   see package certs
//
// # Files
//
// The keys are in the folder ca of the data directory, which only its owner may read:
//
//	ca.crt     the authority's certificate (PEM, P-256, valid for ten years)
//	ca.key     its key (PEM, PKCS #8)
//	token.key  the key that signs session tokens (PEM, PKCS #8, Ed25519)
//
// If a Cipher encrypts the keys, their PEM type is ISTHMUS SEALED KEY. The last line of each file is the CRC-32C of the
// lines above it. The node refuses to start if a file fails this check, or if a key is readable by others or doesn't
// match the certificate.
package authority
