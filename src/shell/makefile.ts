/** Reads a Makefile far enough to predict what make runs. */

const RULE = /^([^\s#=:][^#=:]*)::?(?![:=])([^#=;]*)(?:#|$)/;

interface Rule {
  readonly targets: readonly string[];
  readonly prerequisites: readonly string[];
}

/** The variables of a Makefile, and the recipes that these goals may run, as a script of sh. */
export function scriptOfMakefile(text: string, goals: readonly string[]): string {
  const lines = text
    .replaceAll('\\\n', ' ')
    .replace(/\$\((\w+)\)/g, '$${$1}')
    .replace(/\$\{MAKE\}/g, 'make')
    .replace(/^([^\s#=:]+:[^\n#=;]*);/gm, '$1\n\t')
    .replaceAll('$$', '$')
    .split('\n');
  const needed = neededTargets(lines, goals);
  const mayRun = (target: string): boolean => needed === null || needed.has(target) || /[$%]/.test(target);
  let isNeeded = true;
  return lines
    .flatMap((line) => {
      isNeeded = ruleIn(line)?.targets.some(mayRun) ?? isNeeded;
      // Included Makefiles are not read, and could run anything. So an `include` line becomes a call of an
      // unknown program.
      if (/^-?include (?!\S*\.env\b)/.test(line)) return 'include';
      if (line.startsWith('\t')) return !isNeeded ? [] : `(${line.replace(/^\s*[@+-]*/, '')}\n:)`;
      if (line.startsWith('unexport ')) return line.replace('unexport', 'unset');
      const [, name, isDefault, value = ''] =
        /^(?:[\w.-]+: *)?(?:(?:export|override) +)*(\w+) *(?::*|(\?))= *(.*)/.exec(line) ?? [];
      const word = `"${value.replaceAll('"', '')}"`;
      return name === undefined ? [] : `${name}=${isDefault ? `\${${name}-${word}}` : word}`;
    })
    .join('\n');
}

function ruleIn(line: string): Rule | undefined {
  const [, targets, prerequisites = ''] = RULE.exec(line) ?? [];
  return targets === undefined
    ? undefined
    : { targets: targets.match(/\S+/g) ?? [], prerequisites: prerequisites.match(/\S+/g) ?? [] };
}

/** Returns the goals and all their prerequisites, or null if the Makefile's text does not show them all. */
function neededTargets(lines: readonly string[], goals: readonly string[]): Set<string> | null {
  const rules = lines.flatMap((line) => ruleIn(line) ?? []);
  const all = rules.flatMap(({ targets }) => targets).filter((target) => !/^\.|%/.test(target));
  if (goals.some((goal) => !all.includes(goal))) return null;
  if (goals.length === 0 && lines.some((line) => line.startsWith('.DEFAULT_GOAL'))) return null;
  const needed = new Set(goals.length > 0 ? goals : all.slice(0, 1));
  for (const target of needed)
    for (const { targets, prerequisites } of rules)
      if (targets.includes(target)) for (const one of prerequisites) needed.add(one);
  return [...needed].some((target) => target.includes('$')) ? null : needed;
}
