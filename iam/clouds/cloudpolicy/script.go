package cloudpolicy

// Functions are the shell functions that scripts for gcloud and az use. The scripts hide no error: they run with set -e, and learn what
// exists from a list that they assign to a variable. A failed describe or show could mean anything.
//
//	fail TEXT          ends the script
//	has LIST WORD      whether a line of LIST is WORD. zsh splits only the output of a command into words
//	patiently COMMAND  repeats a command for 3 minutes while the cloud doesn't know something that was just created
//
// They have no comments, which zsh would run when people paste them.
const Functions = `fail() { printf '%s\n' "$*" >&2; exit 1; }
has() { for WORD in $(echo "$1"); do test "$WORD" != "$2" || return 0; done; return 1; }
patiently() {
  for PAUSE in 5 10 15 30 60 60 0; do
    if { SAID=$("$@" 2>&1 >&3); } 3>&1; then test -z "$SAID" || printf '%s\n' "$SAID" >&2; return 0; fi
    case $SAID in
      *'permitted customer'* | *allowedPolicyMember*) fail "$SAID. ` + DomainRestriction + `" ;;
      *'not exist'* | *"n't exist"* | *NotExist* | *NotFound* | *NOT_FOUND* | *'valid application'* | *'local tenant'*) sleep "$PAUSE" ;;
      *) break ;;
    esac
  done
  fail "$SAID"
}
`

// DomainRestriction says what helps if Google refuses a member.
const DomainRestriction = "New Google organisations refuse identities of other organisations. An administrator must allow the other one " +
	"for this project, in the policy iam.allowedPolicyMemberDomains or iam.managed.allowedPolicyMembers."

// script makes steps stop at the first error, without ending the shell that they are pasted into.
func script(steps string) string { return "(\nset -e\n" + Functions + steps + ")\n" }
