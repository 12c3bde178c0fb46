package columns

type RegistryClient struct {
	_ int // unexported fields
}
