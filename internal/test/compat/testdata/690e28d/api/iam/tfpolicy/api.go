package tfpolicy

func Documents() ([]byte, error) { panic(0) }
