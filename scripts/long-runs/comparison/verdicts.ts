/** Runs comparisons side by side, and counts and saves how they end. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const VERDICTS = ['agree', 'agree on a retry', 'have a known difference', 'differ', 'skipped'] as const;
export type Verdict = (typeof VERDICTS)[number];

export function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/**
 * Judges all stories, and prints the counts of each group.
 * @param judge `lane` is the number of the lane, in which one story runs at a time.
 * @returns whether none differs without a known cause.
 */
export async function judgeAll<Story extends { readonly group: string }>(
  stories: readonly Story[],
  lanes: number,
  judge: (story: Story, lane: number) => Promise<Verdict>,
): Promise<boolean> {
  const queue = stories.values();
  const groups = new Map(stories.map(({ group }) => [group, [] as Verdict[]]));
  const work = async (_: unknown, lane: number): Promise<void> => {
    for (const story of queue) groups.get(story.group)?.push(await judge(story, lane));
  };
  await Promise.all(Array.from({ length: lanes }, work));
  for (const [group, all] of groups) {
    const counts = VERDICTS.map((verdict) => `${all.filter((one) => one === verdict).length} ${verdict}`);
    print(`${group}: ${counts.join(', ')}`);
  }
  return ![...groups.values()].flat().includes('differ');
}

/** Writes the files into a folder of `logs` that is named after the story. */
export function saveLogs(logs: string, story: string, files: Iterable<readonly [string, string]>): void {
  const folder = join(logs, story.replace(/,? /g, '-'));
  mkdirSync(folder, { recursive: true });
  for (const [file, text] of files) writeFileSync(join(folder, file), text);
}
