/** The code blocks of README and the manual. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

export const USED_BY_EXAMPLES = [
  'vitest',
  '@vitest/runner',
  'ioredis',
  'redis',
  'bullmq',
  '@valkey/valkey-glide',
];

export function examplesIn(root: string, language: 'ts' | 'js' | 'text') {
  const guides = readdirSync(join(root, 'docs')).filter((name) => name.endsWith('.md'));
  return ['README.md', ...guides.map((name) => `docs/${name}`)].flatMap((page) =>
    [...readFileSync(join(root, page), 'utf8').matchAll(/^```(\w*)\n(.*?)^```/gms)]
      .filter((block) => block[1] === language)
      .map(([, , code = ''], index) => ({ name: `${basename(page, '.md')}-${index + 1}`, code })),
  );
}

/** It imports a test function and calls it. Other blocks are fragments, which are only type checked. */
export function isCompleteTest({ code }: { code: string }): boolean {
  return /^import \{.*[tT]est\b.*\} from '[^']*vitest/m.test(code) && /^\w*[tT]est\(/m.test(code);
}

/** README shows how explore() reports a bug. */
export function failsOnPurpose({ name, code }: { name: string; code: string }): boolean {
  return name.startsWith('README') && code.includes('exploreTest(');
}
