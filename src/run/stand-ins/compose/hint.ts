/** Finds the Compose file that has a Redis at a port, for a suite that has been started without it. */
import { existsSync, readdirSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { escaped } from '../../../base/arguments.js';

const NAME = /^(docker-)?compose([.-][\w.-]+)?\.ya?ml$/;
const FOLDERS = ['', 'test', 'tests', 'docker', '.docker', '.devcontainer', 'dev'];

/** The notice for each port at which a Compose file has a Redis. It looks from this folder up to the root of the repository. */
export async function composeHints(start: string): Promise<Map<number, string>> {
  const hints = new Map<number, string>();
  for (const file of candidatesFrom(start)) {
    const { readCompose } = await import('./compose.js');
    const path = escaped(relative(start, file));
    const { seats } = await readCompose([file]).catch(() => ({ seats: [] }));
    for (const port of seats.flatMap(({ addresses }) =>
      addresses.map((one) => Number(one.split(':').at(-1))),
    ))
      if (!hints.has(port))
        hints.set(
          port,
          `A connection to port ${port} has failed, and ${path} has a Redis service there. To start its services, use run --compose ${path}.`,
        );
  }
  return hints;
}

function candidatesFrom(folder: string): string[] {
  const own = FOLDERS.flatMap((name) => filesIn(join(folder, name)));
  const isRoot = existsSync(join(folder, '.git')) || dirname(folder) === folder;
  return isRoot ? own : [...own, ...candidatesFrom(dirname(folder))];
}

/** The shortest name first, which is that of the main file. */
function filesIn(folder: string): string[] {
  try {
    const names = readdirSync(folder).filter((name) => NAME.test(name));
    return names.sort((one, other) => one.length - other.length).map((name) => join(folder, name));
  } catch {
    return [];
  }
}
