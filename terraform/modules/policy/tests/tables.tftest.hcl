# The role table is the one that package iam/policy writes into its golden files.

variables {
  bucket_name = "acme-stream"
  cluster_id  = "main"
  share       = "orders"
  group       = "lake"
  region      = "eu-west-1"
  account_id  = "111111111111"
}

run "as_the_program" {
  command = plan
  variables {
    kms_key_arn       = "arn:aws:kms:eu-west-1:111111111111:key/1234abcd-12ab-34cd-56ef-1234567890ab"
    tables            = [{ prefix = "web-" }, { topic = "paid", until = "2027-03-31T18:00:00Z" }]
    table_principals  = ["arn:aws:iam::444444444444:user/snowflake", "333333333333"]
    catalog_role_arns = ["arn:aws:iam::111111111111:role/isthmus-catalog"]
  }

  assert {
    condition     = jsondecode(output.table_permission_json) == jsondecode(file("../../../iam/policy/testdata/permission-table.json"))
    error_message = "The policy is that of isthmus iam policy --role table."
  }
  assert {
    condition     = jsondecode(output.table_trust_json) == jsondecode(file("../../../iam/policy/testdata/trust-table.json"))
    error_message = "The trust is that of isthmus iam trust --role table."
  }
  assert {
    condition = output.table_tags == merge({ "isthmus:tables" = "main/orders" }, [
      for s in jsondecode(output.table_permission_json).Statement : {
        for key, values in s.Condition.StringEquals : trimprefix(key, "aws:PrincipalTag/") => values[0] if startswith(key, "aws:PrincipalTag/")
      }
    ]...)
    error_message = "The role has the tags that its policy asks for, and that of its share."
  }
}

run "refused" {
  command = plan
  variables {
    tables            = [{ topic = "paid*" }]
    table_principals  = ["*"]
    catalog_role_arns = ["333333333333"]
  }
  expect_failures = [var.tables, var.table_principals, var.catalog_role_arns]
}

run "misspelt_attribute" {
  command = plan
  variables {
    tables = [{ topics = "paid" }]
  }
  expect_failures = [var.tables]
}
