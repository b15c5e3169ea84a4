// `troupe completion`: prints a shell script that enables tab completion.

import type { Command } from "commander";
import { Argument } from "commander";
import { EXIT } from "../exit_codes.ts";
import { jsonLine } from "../text/json.ts";
import type { CliCommand } from "./command.ts";

const SHELLS = ["bash", "zsh", "fish"] as const;
type Shell = (typeof SHELLS)[number];

/**
 * The completion script for each shell. The scripts call `troupe __complete` for every completion,
 * so that the names of running clusters are current.
 */
const SCRIPTS: Readonly<Record<Shell, string>> = {
  bash: `# troupe completion bash > ~/.local/share/bash-completion/completions/troupe
_troupe() {
  local IFS=$'\\n'
  COMPREPLY=( $(troupe __complete -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null) )
}
complete -o default -F _troupe troupe
`,
  zsh: `#compdef troupe
# troupe completion zsh > "\${fpath[1]}/_troupe"
_troupe() {
  local -a found
  found=("\${(@f)$(troupe __complete -- "\${(@)words[2,CURRENT]}" 2>/dev/null)}")
  if [[ -n "$found" ]]; then compadd -- $found; else _files; fi
}
if [[ "$funcstack[1]" = _troupe ]]; then _troupe "$@"; else compdef _troupe troupe; fi
`,
  fish: `# troupe completion fish > ~/.config/fish/completions/troupe.fish
function __troupe
  set -l found (troupe __complete -- (commandline -opc)[2..] (commandline -ct) 2>/dev/null)
  if set -q found[1]
    printf '%s\\n' $found
  else
    __fish_complete_path (commandline -ct)
  end
end
complete -c troupe -f -a '(__troupe)'
`,
};

export const completion: CliCommand = {
  examples: [
    ["source <(troupe completion bash)", "enable completion in the current shell"],
    [
      "troupe completion fish > ~/.config/fish/completions/troupe.fish",
      "install completion permanently for fish",
    ],
  ],
  completes: [SHELLS],
  configure(command: Command): void {
    command.addArgument(
      new Argument("<shell>", "shell to generate the script for").choices([...SHELLS]),
    );
  },
  run(_options, { io, json, args: [shell] }) {
    const script = SCRIPTS[shell as Shell];
    io.stdout.write(json ? jsonLine({ shell, script }) : script);
    return Promise.resolve(EXIT.ok);
  },
};
