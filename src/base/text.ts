/** Turns the bytes of a user's file or request into text. */
// biome-ignore lint/correctness/noUndeclaredDependencies: the build bundles it, so it is only a devDependency.
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

/** Decodes UTF-8, or the encoding that a byte order mark names, such as the UTF-16 of Windows PowerShell. */
export function decodeText(bytes: Uint8Array): string {
  return legacyHookDecode(bytes);
}
