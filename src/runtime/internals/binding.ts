/** The native bindings of Node.js, which only the deprecated process.binding() shows (lib/internal/bootstrap/realm.js, 20 to 26). */
import { LIBRARIES } from '../libraries.js';

/** @returns undefined where the permission model denies it. */
export function binding(name: string): object | undefined {
  const { noDeprecation } = process;
  // With --pending-deprecation, a child process would print a warning that is not about its own code.
  const isSilenced = Reflect.set(process, 'noDeprecation', true);
  try {
    return (Reflect.get(process, 'binding') as (name: string) => object)(name);
  } catch {
    return undefined;
  } finally {
    if (isSilenced && noDeprecation === undefined) Reflect.deleteProperty(process, 'noDeprecation');
    else if (isSilenced) Reflect.set(process, 'noDeprecation', noDeprecation);
  }
}

const MOCK = LIBRARIES['mock-fs'].bindingProperty;
let files: { [MOCK]?: unknown } | undefined;

export function isFsMocked(): boolean {
  files ??= binding('fs') ?? {};
  return files[MOCK] !== undefined;
}

export function withoutMockFs<Result>(run: () => Result): Result {
  if (!isFsMocked() || files === undefined) return run();
  const mock = files[MOCK];
  files[MOCK] = undefined;
  try {
    return run();
  } finally {
    files[MOCK] = mock;
  }
}
