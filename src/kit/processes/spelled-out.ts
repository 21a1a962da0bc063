/** Works out the words that a shell command computes, as far as its text shows them. The result is only read, never run. */

const LOOKUP = /(?:\$\(|`)(?:which|command -v) +([\w.-]+) *[)`]/g;
const RANGE = /(?:\$\(|`)seq +(\d+) +(\d+) *[)`]|\{(\d+)\.\.(\d+)\}/g;
/** A loop over plain words that has no other loop within it. */
const LOOP = /\bfor +(\w+) +in +([\w ./-]+)[;\n]\s*do\s((?:(?!\bdo\s).)*?[;&\n])\s*done\b/gs;
/** An assignment that is a command of its own. */
const ASSIGNMENT = /(?:^|[;&\n])\s*(?:export +)?(\w+)=(["']?)([\w./-]+)\2 *(?=[;\n]|&&)/g;
const VARIABLE = /\$(\w+)|\$\{(\w+)(?::?-[^}]*)?\}/g;
const WORKING_FOLDER = /\$\(pwd\)|`pwd`/g;
const PARAMETER = /\$(\d)|\$\{(\d+)\}|"\$@"|\$[@*]/g;
const SUM = /\$\(\( *(\w+) *([+-]) *(\w+) *\)\)/g;
const MAX_RANGE = 100;

export function spelledOut(script: string, parameters: readonly string[] = []): string {
  const unrolled = script
    .replace(PARAMETER, (all, plain, braced) =>
      (plain ?? braced) === undefined
        ? parameters
            .slice(1)
            .map((word) => `'${word}'`)
            .join(' ')
        : (parameters[plain ?? braced] ?? all),
    )
    .replace(WORKING_FOLDER, () => `\${PWD}`)
    .replace(LOOKUP, '$1')
    .replace(RANGE, (all, first, last, from = first, to = last) =>
      to - from < MAX_RANGE
        ? Array.from({ length: to - from + 1 }, (_, index) => Number(from) + index).join(' ')
        : all,
    )
    .replace(LOOP, (_, name: string, list: string, body: string) =>
      (list.match(/\S+/g) ?? []).map((value) => `\n${name}=${value}\n${body}`).join(''),
    );
  // Within a sum, a variable needs no dollar sign.
  const text = unrolled.replace(/\$\(\([^()]*\)\)/g, (sum) => sum.replace(/(?<![\w${])[a-z_]/gi, '$$$&'));
  const latestFirst = [...text.matchAll(ASSIGNMENT)].reverse();
  return text
    .replace(
      VARIABLE,
      (all, plain, braced, at) =>
        latestFirst.find((one) => one.index < at && one[1] === (plain ?? braced))?.[3] ?? all,
    )
    .replace(SUM, (_, left, sign, right) => String(Number(left) + Number(sign + right)));
}
