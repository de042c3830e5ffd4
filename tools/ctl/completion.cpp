#include "tools/ctl/completion.hpp"

#include "tools/ctl/commands.hpp"

namespace warren::ctl {
namespace {

// The line may have a password, so it is no argument of a process. Names of objects are never evaluated. The
// tool's own timeout does not cover DNS lookups.
constexpr std::string_view kBashScript =
    R"script(# Completion for warrenctl and the names of RabbitMQ's tools. Load it with: source <(warrenctl completion bash)
_warrenctl() {
  local line=${COMP_LINE:0:COMP_POINT} kept= quote= at char word special=$'["\'`$!\\\\]'
  # Finds the last word, and the quote that is open at its end.
  for ((at = 0; at < ${#line}; ++at)); do
    char=${line:at:1}
    kept+=$char
    if [[ $char == \\ && $quote != \' ]]; then kept+=${line:$((++at)):1}
    elif [[ $quote ]]; then quote=${quote#"$char"}
    elif [[ $char == [\'\"] ]]; then quote=$char
    elif [[ $char == [[:space:]] ]]; then kept=
    fi
  done
  # bash replaces only what follows an open quote, or a character such as @ or : in that word.
  kept=${kept%"$2"}
  COMPREPLY=()
  while IFS= read -r word; do
    if [[ $quote ]]; then
      [[ $word == "${kept%"$quote"}"* ]] || continue
      word=${word#"${kept%"$quote"}"}
      # Escapes each special character outside the quotes. Readline would merge a quote at either end with its own.
      [[ $word != $special* && $word != *$special ]] || continue
      COMPREPLY+=("$(sed "s/$special/$quote\\\\&$quote/g" <<<"$word")")
    else
      printf -v word %q "$word"
      [[ $word != "$kept"* ]] || COMPREPLY+=("${word#"$kept"}")
    fi
  done < <(printf %s "$line" | timeout 5 "$1" autocomplete --line 2>/dev/null)
}
complete -o default -F _warrenctl warrenctl rabbitmqctl rabbitmq-{diagnostics,plugins,queues,streams,upgrade}
)script";

constexpr std::string_view kZshScript =
    R"script(#compdef warrenctl rabbitmqctl rabbitmq-diagnostics rabbitmq-plugins rabbitmq-queues rabbitmq-streams rabbitmq-upgrade
# Load it after compinit with: source <(warrenctl completion zsh)
_warrenctl() {
  local line="${words[1,CURRENT-1]} $PREFIX"
  local -a found
  found=(${(f)"$(print -rn -- "$line" | timeout 5 "${(Q)words[1]}" autocomplete --line 2>/dev/null)"})
  if (($#found)); then compadd -a found; else _files; fi
}
if [[ $funcstack[1] == _warrenctl ]]; then
  _warrenctl "$@"
else
  compdef _warrenctl warrenctl rabbitmqctl rabbitmq-{diagnostics,plugins,queues,streams,upgrade}
fi
)script";

constexpr std::string_view kFishScript =
    R"script(# Completion for warrenctl and the names of RabbitMQ's tools. Load it with: warrenctl completion fish | source
function __warrenctl_complete
    set -l words (commandline -opc)
    set -l found (commandline -pc | timeout 5 $words[1] autocomplete --line 2>/dev/null)
    if set -q found[1]
        printf '%s\n' $found
    else
        __fish_complete_path (commandline -ct)
    end
end
for tool in warrenctl rabbitmqctl rabbitmq-{diagnostics,plugins,queues,streams,upgrade}
    complete -c $tool -f -a '(__warrenctl_complete)'
end
)script";

}  // namespace

std::string commands_with_prefix(std::string_view program, std::string_view prefix) {
  std::string text;
  for (const manage::Operation& operation : commands_of(program))
    if (operation.name.starts_with(prefix)) (text += operation.name) += '\n';
  return text;
}

std::string_view completion_script(std::string_view shell) {
  if (shell == "bash") return kBashScript;
  if (shell == "zsh") return kZshScript;
  return shell == "fish" ? kFishScript : std::string_view();
}

}  // namespace warren::ctl
