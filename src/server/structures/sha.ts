/** SHA-1 and SHA-256. They come from a library, because the playground has no node:crypto. */
// biome-ignore lint/correctness/noUndeclaredDependencies: the build bundles it, so it is only a devDependency.
import { sha1 as nobleSha1 } from '@noble/hashes/legacy.js';
// biome-ignore lint/correctness/noUndeclaredDependencies: the build bundles it, so it is only a devDependency.
import { sha256 as nobleSha256 } from '@noble/hashes/sha2.js';

export function sha1(message: Uint8Array): Uint8Array {
  return nobleSha1(plainView(message));
}

export function sha256(message: Uint8Array): Uint8Array {
  return nobleSha256(plainView(message));
}

/** In a test runner's sandbox, a Buffer can be of another realm, which the library would refuse. */
function plainView({ buffer, byteOffset, byteLength }: Uint8Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}
