/** Resolves the wildcards of `bind`: `*` means all IPv4 addresses, and `::*` all IPv6 ones. */
export function resolveBindWildcard(address: string): string {
  if (address === '*') return '0.0.0.0';
  return address === '::*' ? '::' : address;
}
