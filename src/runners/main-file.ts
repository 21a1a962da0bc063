import { readFileSync, realpathSync } from 'node:fs';

/** The script that this process was started with. */
export function mainFile(): string {
  try {
    return realpathSync(process.argv[1] ?? '');
  } catch {
    return process.argv[1] ?? '';
  }
}

/** The text of a file without the lines that are comments; '' if it cannot be read. */
export function readCodeWithoutComments(file: string): string {
  try {
    return readFileSync(file, 'utf8').replace(/^\s*(\/\/|\/?\*).*/gm, '');
  } catch {
    return '';
  }
}
