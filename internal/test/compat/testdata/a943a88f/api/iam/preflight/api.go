package preflight

import context "context"
import s3 "github.com/aws/aws-sdk-go-v2/service/s3"
import iam "github.com/isthmusdata/isthmus/iam"
import policy "github.com/isthmusdata/isthmus/iam/policy"
import time "time"

type Bucket interface {
	Delete(ctx context.Context, key string) error
	Get(ctx context.Context, key string) ([]byte, error)
	Head(ctx context.Context, key string) error
	List(ctx context.Context, prefix string) error
	Parts(ctx context.Context, key string) error
	Put(ctx context.Context, key string, body []byte, once bool) error
}

type Check struct {
	Name   string
	Result Result
	Detail string
}

func Denied(err error) error { panic(0) }

const Excess Result = "excess"

func Exists(err error) error { panic(0) }

func ExitCode(checks []Check) int { panic(0) }

const Failed Result = "failed"

const Inconclusive Result = "inconclusive"

func KeepsWritersApart(checks []Check) Result { panic(0) }

func Look(name string, look func() error) Check { panic(0) }

const OK Result = "ok"

type Options struct {
	Role        iam.Role
	Layout      policy.Layout
	S3          *s3.Client
	Bucket      Bucket
	Outside     bool
	Replaceable string
	Printer     string
	Identity    func(context.Context) error
	Other       func(context.Context) error
	Clock       func() error
	Endpoint    func() error
	Settle      time.Duration
	Again       time.Duration
	Wait        func(context.Context, time.Duration) error
}

type Result string

func Run(ctx context.Context, o Options) []Check { panic(0) }

func RunTables(ctx context.Context, o Options, tables []iam.TableScope) []Check { panic(0) }

func Start(ctx context.Context, o Options) []Check { panic(0) }

func Works(checks []Check) bool { panic(0) }
