/**
 * Completion scripts. They hold the whole command tree, so that a key press starts no process. Each finds the command
 * in the same way: a word extends the path if the result is a known command.
 */
import { shellQuoted } from '../../../platform/text/quote.js';
import type { Candidate, CompletedCommand, Values } from './command-tree.js';

type Tree = readonly CompletedCommand[];

const fishQuoted = (text: string): string => `'${text.replace(/['\\]/g, '\\$&')}'`;

const knownPaths = (tree: Tree): string => tree.map(({ path }) => shellQuoted(path)).join('|');

/** The arms of a `case` on "COMMAND PREVIOUS_WORD", for the flags that take a value. */
const valueArms = (tree: Tree, offer: (values: Values) => string): string =>
  tree
    .flatMap(({ path, flags }) =>
      flags.flatMap(({ name, values }) => (values ? [`    '${path} ${name}') ${offer(values)}; return ;;`] : [])),
    )
    .join('\n');

const bash = (tree: Tree): string => {
  const offer = ({ words, files }: Values): string => `_ironkeel_offer '${words.join(' ')}' ${files}`;
  const names = (candidates: readonly Candidate[]): readonly string[] => candidates.map(({ name }) => name);
  const commandArms = tree.map(({ path, subcommands, flags, operands }) => {
    const others = offer({ words: [...names(subcommands), ...operands.words], files: operands.files });
    return `    '${path}') if [[ $current == -* ]]; then ${offer({ words: names(flags), files: false })}; else ${others}; fi ;;`;
  });
  return `# Load with: source <(ironkeel completion bash)
_ironkeel_offer() {
  local word
  for word in $1; do [[ $word == "$current"* ]] && COMPREPLY+=("$word"); done
  $2 || return 0
  compopt -o filenames 2>/dev/null
  while IFS= read -r word; do COMPREPLY+=("$word"); done < <(compgen -f -- "$current")
}
_ironkeel() {
  local current=\${COMP_WORDS[COMP_CWORD]} previous=\${COMP_WORDS[COMP_CWORD-1]} called=ironkeel word
  COMPREPLY=()
  # Bash splits --flag=value into three words.
  [[ $current == = ]] && current=
  [[ $previous == = ]] && previous=\${COMP_WORDS[COMP_CWORD-2]}
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$called $word" in ${knownPaths(tree)}) called="$called $word" ;; esac
  done
  case "$called $previous" in
${valueArms(tree, offer)}
  esac
  case $called in
${commandArms.join('\n')}
  esac
}
complete -F _ironkeel ironkeel
`;
};

const zsh = (tree: Tree): string => {
  const offer = ({ words, files }: Values): string => `compadd -- ${words.join(' ')}${files ? '; _files' : ''}`;
  const described = (candidates: readonly Candidate[]): string =>
    `offers=(${candidates.map(({ name, description }) => shellQuoted(`${name}:${description}`)).join(' ')})`;
  const commandArms = tree.map(
    ({ path, subcommands, flags, operands }) =>
      `    '${path}') if [[ $PREFIX == -* ]]; then ${described(flags)}; else ${described(subcommands)}; ${offer(operands)}; fi ;;`,
  );
  return `#compdef ironkeel
# Load with: source <(ironkeel completion zsh)
_ironkeel() {
  local previous=\${words[CURRENT-1]} called=ironkeel word
  local -a offers
  compset -P 1 '--*=' && previous=\${words[CURRENT]%%=*}
  for word in "\${(@)words[2,CURRENT-1]}"; do
    case "$called $word" in ${knownPaths(tree)}) called="$called $word" ;; esac
  done
  case "$called $previous" in
${valueArms(tree, offer)}
  esac
  case $called in
${commandArms.join('\n')}
  esac
  _describe ironkeel offers
}
if [[ $funcstack[1] == _ironkeel ]]; then _ironkeel "$@"; else compdef _ironkeel ironkeel; fi
`;
};

const fish = (tree: Tree): string => {
  const offer = ({ words, files }: Values): string =>
    `${files ? '-F' : '-f'}${words.length === 0 ? '' : ` -a '${words.join(' ')}'`}`;
  const lines = tree.flatMap(({ path, subcommands, flags, operands }) =>
    [
      offer(operands),
      ...subcommands.map(({ name, description }) => `-f -a ${name} -d ${fishQuoted(description)}`),
      ...flags.map(
        ({ name, description, values }) =>
          `-l ${name.slice(2)}${values ? ` -r ${offer(values)}` : ''} -d ${fishQuoted(description)}`,
      ),
    ].map((rest) => `complete -c ironkeel -n "__ironkeel_called '${path}'" ${rest}`),
  );
  return `# Load with: ironkeel completion fish | source
function __ironkeel_called
  set -l called ironkeel
  for word in (commandline -opc)[2..-1]
    contains -- "$called $word" ${tree.map(({ path }) => `'${path}'`).join(' ')}; and set called "$called $word"
  end
  test "$called" = "$argv[1]"
end
complete -c ironkeel -e
${lines.join('\n')}
`;
};

/** The script for each shell. */
export const completionScripts: ReadonlyMap<string, (tree: Tree) => string> = new Map(
  Object.entries({ bash, zsh, fish }),
);
