import { realpathSync } from 'node:fs';

/** The script that this process was started with. */
export function mainFile(): string {
  try {
    return realpathSync(process.argv[1] ?? '');
  } catch {
    return process.argv[1] ?? '';
  }
}
