/** Fails a run of the container engine's tests unless they have called each method that the manual says works there. */
import { readdirSync, readFileSync } from 'node:fs';
import type { Reporter, TestModule } from 'vitest/node';

declare module 'vitest' {
  interface TaskMeta {
    containerMethods?: string[];
  }
}

const FOLDER = 'test/kit/backends/container';
const PAGE = 'docs/methods.md';

export function containerMethodsReporter(): Reporter {
  return {
    onTestRunEnd(modules: readonly TestModule[], _errors, reason) {
      const ran = modules.filter(
        (module) =>
          module.moduleId.includes(`/${FOLDER}/`) &&
          module.project.name === 'docker' &&
          module.state() === 'passed' &&
          module.project.globalConfig.testNamePattern === undefined,
      );
      const files = readdirSync(FOLDER).filter((name) => name.endsWith('.docker.test.ts'));
      // A failed run, a selection of the tests, or a run without Docker proves nothing about the methods.
      if (reason !== 'passed' || ran.length < files.length) return;
      const tests = ran.flatMap((module) => [...module.children.allTests('passed')]);
      const called = new Set(tests.flatMap((test) => test.meta().containerMethods ?? []));
      const promised = promisedMethods();
      const missing = promised.filter((name) => !called.has(name));
      const counts = `${promised.length - missing.length} of the ${promised.length} methods`;
      process.stdout.write(`The tests called ${counts} that ${PAGE} marks "yes" under "Container".\n`);
      if (missing.length === 0 && promised.length > 0) return;
      process.stdout.write(`Add a test that calls: ${missing.join(', ')}\n`);
      process.exitCode = 1;
    },
  };
}

function promisedMethods(): string[] {
  const [headings = [], ...rows] = readFileSync(PAGE, 'utf8')
    .split('\n')
    .filter((line) => line.startsWith('| '))
    .map((line) => line.split('|').map((cell) => cell.trim()));
  const column = headings.indexOf('Container');
  return rows.filter((cells) => cells[column] === 'yes').flatMap(([, names = '']) => names.split(', '));
}
