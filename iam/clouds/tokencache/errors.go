package tokencache

// Because returns an error of a class of package creds, with a text that explains what it means for these tokens.
func Because(class error, text string) error { return because{class, text} }

type because struct {
	class error
	text  string
}

func (b because) Error() string { return b.text }
func (b because) Unwrap() error { return b.class }
