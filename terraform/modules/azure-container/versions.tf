terraform {
  required_version = ">= 1.7"

  required_providers {
    # Version 5 names the containers of blobs and the identities of credentials by arguments that versions before 4.77 lack.
    azurerm = {
      source  = "hashicorp/azurerm"
      version = ">= 4.9, < 5.0"
    }
  }
}
