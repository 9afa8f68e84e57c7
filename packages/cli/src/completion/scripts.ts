import { UsageError } from "@pi-controller/cli-kit";

/** Each script passes the words up to the cursor, and reads one candidate per line. */
const scripts: Readonly<Record<string, string>> = {
  bash: `_pictl() {
  local IFS=$'\\n'
  COMPREPLY=($(pictl __complete "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
}
complete -F _pictl pictl
`,
  zsh: `#compdef pictl
_pictl() {
  local -a candidates
  candidates=("\${(@f)$(pictl __complete "\${(@)words[2,CURRENT]}" 2>/dev/null)}")
  compadd -- $candidates
}
compdef _pictl pictl
`,
  fish: `function __pictl_complete
  set -l words (commandline --tokenize --cut-at-cursor --current-process)
  pictl __complete $words[2..] (commandline --current-token --cut-at-cursor) 2>/dev/null
end
complete --command pictl --no-files --arguments '(__pictl_complete)'
`,
};

export const shells: readonly string[] = Object.keys(scripts);

/** @throws UsageError */
export function completionScript(shell: string | undefined): string {
  const script = shell === undefined ? undefined : scripts[shell];
  if (script !== undefined) return script;
  throw new UsageError(
    `Completion is available for ${shells.join(", ")}. For example: pictl completion bash`,
  );
}
