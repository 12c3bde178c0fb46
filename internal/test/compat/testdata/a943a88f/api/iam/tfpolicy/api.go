package tfpolicy

func Documents() ([]byte, error) { panic(0) }

func Templates() (map[string][]byte, error) { panic(0) }
