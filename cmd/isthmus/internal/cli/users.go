package cli

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// UserOf returns the name of the user in an ACL's principal.
func UserOf(principal string) string { return strings.TrimPrefix(principal, acl.UserPrefix) }

// TypedUser returns the name of a user, also if it is typed as in an ACL.
func TypedUser(typed string) string { return strings.TrimPrefix(strings.TrimSpace(typed), "User:") }

// DrawPassword returns 26 letters and digits, which no client's configuration needs to escape.
func DrawPassword() string { return rand.Text() }

// ParsePassword returns the only line of a text. Spaces are part of a password.
func ParsePassword(raw []byte) (string, error) {
	const most = 1024
	text, err := userfile.Decode(raw)
	if err != nil {
		return "", err
	}
	password := strings.TrimRight(string(text), "\r\n")
	switch {
	case strings.TrimSpace(password) == "":
		return "", errors.New("the password is empty")
	case strings.ContainsAny(password, "\r\n"):
		return "", errors.New("it has several lines, but must have only the password")
	case len(password) > most:
		return "", fmt.Errorf("the password has %d bytes, at most %d are allowed", len(password), most)
	case !utf8.ValidString(password) || strings.ContainsFunc(password, unicode.IsControl):
		return "", errors.New("the password has a control character, or is not UTF-8")
	}
	return password, nil
}

// ReadPassword reads a file with a password.
func ReadPassword(path string) (string, error) {
	text, err := userfile.Read(path, userfile.Keys)
	if err != nil {
		return "", err
	}
	return ParsePassword(text)
}

// WritePassword writes a new file that only its owner can read.
func WritePassword(path, password string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(password + "\n")
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// ExplainEmptied is for a command that prints a secret once. If the command is refused as a repetition, the shell may have emptied the
// file of its first run. renew says how to get another secret.
func ExplainEmptied(cmd *cobra.Command, err error, renew string) error {
	refused, is := errors.AsType[*client.Refused](err)
	if out, isFile := cmd.OutOrStdout().(*os.File); is && isFile && refused.Code == kafka.DuplicateResource {
		if info, statErr := out.Stat(); statErr == nil && info.Mode().IsRegular() && info.Size() == 0 {
			return fmt.Errorf("%w\nThe file after > is empty now. The old secret still works, but can't be shown again. If you have no other copy, %s", err, renew)
		}
	}
	return err
}
