package root

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

func newCompletion() *cobra.Command {
	cmd := cli.Parent("completion", "Print a script that lets your shell complete commands", "  source <(isthmus completion bash)",
		newCompletionScript("bash", `Add this line to ~/.bashrc:

  source <(isthmus completion bash)`, func(root *cobra.Command, w io.Writer, describe bool) error {
			if err := root.GenBashCompletionV2(w, describe); err != nil {
				return err
			}
			_, err := io.WriteString(w, splitWords)
			return err
		}),
		newCompletionScript("zsh", `Add these lines to ~/.zshrc:

  autoload -U compinit; compinit
  source <(isthmus completion zsh)`, func(root *cobra.Command, w io.Writer, describe bool) error {
			if describe {
				return root.GenZshCompletion(w)
			}
			return root.GenZshCompletionNoDesc(w)
		}),
		newCompletionScript("fish", `Run this once:

  isthmus completion fish > ~/.config/fish/completions/isthmus.fish`, func(root *cobra.Command, w io.Writer, describe bool) error {
			return root.GenFishCompletion(w, describe)
		}),
		newCompletionScript("powershell", `Add this line to your profile:

  isthmus completion powershell | Out-String | Invoke-Expression`, func(root *cobra.Command, w io.Writer, describe bool) error {
			if describe {
				return root.GenPowerShellCompletionWithDesc(w)
			}
			return root.GenPowerShellCompletion(w)
		}))
	cmd.Long = `completion prints a script for bash, zsh, fish or PowerShell. With it, the Tab key completes commands, flags and their values, and also the
names of topics, groups and other objects in your cluster. For these, the shell asks the cluster of the context in use, or of the flags on
the line. If the cluster does not respond within two seconds, the shell offers nothing.`
	return cmd
}

func newCompletionScript(shell, install string, write func(root *cobra.Command, w io.Writer, describe bool) error) *cobra.Command {
	var plain bool
	cmd := &cobra.Command{
		Use: shell, Short: "Print the script for " + shell, Long: install, Example: "  isthmus completion " + shell,
		RunE: func(cmd *cobra.Command, _ []string) error { return write(cmd.Root(), cmd.OutOrStdout(), !plain) },
	}
	cmd.Flags().BoolVar(&plain, "no-descriptions", false, "complete without descriptions")
	return cmd
}

// splitWords replaces the function of the generated script that needs the package bash-completion, in shells without that package.
// Bash itself also splits words at = and :, which occur in many flag values.
const splitWords = `
if ! declare -F _get_comp_words_by_ref >/dev/null 2>&1; then
    __isthmus_init_completion()
    {
        local line=${COMP_LINE:0:COMP_POINT}
        read -ra words <<<"$line"
        if [[ $line == *[[:space:]] ]]; then
            words+=("")
        fi
        cword=$((${#words[@]} - 1))
        cur=${words[cword]}
        prev=${words[cword - 1]}
        COMPREPLY=()
    }
fi
`
