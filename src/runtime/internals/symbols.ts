/** Each connection needs several of them, and a socket has dozens to search. */
const found = new Map<string, symbol>();

/** The key of an own property, if that is a symbol which its module does not export. */
export function symbolOf(owner: object, name: string): symbol | undefined {
  const known = found.get(name);
  if (known !== undefined && Object.hasOwn(owner, known)) return known;
  const key = Object.getOwnPropertySymbols(owner).find(({ description }) => description === name);
  if (key !== undefined) found.set(name, key);
  return key;
}
