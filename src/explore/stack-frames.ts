/** Reads stack traces, to find the user's code in them. */
import { dirname, isAbsolute, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Only a frame with a function name ends with a bracket. In any other frame, ` (` is a part of the path. */
const FRAME = /^\s+at (?:async )?(?:.*? \((?=.*\)$))?(.+?):(\d+):\d+\)?$/;
const UNNAMED_WITH_BRACKET = /^[ \t]+at .* \(.*\d$/gm;
const PACKAGE = /.*node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/;

export interface StackFrame {
  readonly file: string;
  readonly line: number;
  /** The npm package that contains the file. Null for the user's own code. */
  readonly library: string | null;
}

/** The frames above the first one of this package, where the scenario or its action was called. */
export function userFramesIn(stack: unknown): StackFrame[] {
  const frames = parseStack(stack);
  const own = frames.findIndex(isOwnFrame());
  return own < 0 ? frames : frames.slice(0, own);
}

/** The frame that called into this package. */
export function entryFrameIn(stack: unknown): StackFrame | undefined {
  const isOwn = isOwnFrame();
  return parseStack(stack).find((frame) => !isOwn(frame));
}

/** `file:line`, relative to the working directory if the file is in it. */
export function fileAndLineOf({ file, line }: StackFrame): string {
  const short = relative(process.cwd(), file);
  return `${short.startsWith('..') ? file : short}:${line}`;
}

export function libraryOf(file: string): string | null {
  return PACKAGE.exec(file)?.[1] ?? null;
}

/**
 * Returns a function that tells whether a stack frame belongs to this package: its file is in this file's
 * folder or, with source maps, in a subfolder such as run/.
 */
function isOwnFrame(): (frame: StackFrame) => boolean {
  const ownFolder = dirname(parseStack(new Error('here').stack)[0]?.file ?? '');
  return ({ file }) => dirname(file) === ownFolder || dirname(dirname(file)) === ownFolder;
}

/**
 * Removes the frames that releases up to 0.10 could not read: those without a function name, in a folder such
 * as `shop (1)`. The `accept` entries that were printed there depend on the remaining frames.
 */
export function withLegacyFramesOnly(stack: unknown): string {
  return String(stack).replace(UNNAMED_WITH_BRACKET, '');
}

export function parseStack(stack: unknown): StackFrame[] {
  return String(stack)
    .split('\n')
    .flatMap((text) => {
      const [, place = '', line = ''] = FRAME.exec(text) ?? [];
      const file = place.startsWith('file:///') ? fileURLToPath(place) : place;
      return isAbsolute(file) ? { file, line: Number(line), library: libraryOf(file) } : [];
    });
}
