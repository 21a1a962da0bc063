/**
 * The declarations of a built package as `path: type` lines, one per union member. `f(0)` is a parameter, `f()` the result and
 * `<0>` a type argument. Types that are not exported are written out where they are used, so their names may change.
 */
import ts from '@typescript/typescript6';

/** The classes that users construct. The constructors of the others take internal objects. */
const CONSTRUCTED = /^(Random|\w+Error|\w+Failure)\./;

/**
 * @param {Record<string, string>} entries declaration files by import name
 * @param {(path: string, name: string) => boolean} wasWrittenOut keeps the lines of a type that has since been given an exported name
 */
export function declarationLines(entries, wasWrittenOut) {
  const program = ts.createProgram(Object.values(entries), {
    strict: true,
    target: ts.ScriptTarget.ESNext,
    module: ts.ModuleKind.NodeNext,
    lib: ['lib.esnext.d.ts'],
    types: ['node'],
  });
  const checker = program.getTypeChecker();
  const writer = new TypeWriter(checker, wasWrittenOut);
  /** @type {Map<ts.Symbol, string>} */
  const exported = new Map();
  const lines = [];
  for (const [entry, file] of Object.entries(entries)) {
    const source = program.getSourceFile(file);
    const module = source && checker.getSymbolAtLocation(source);
    if (module === undefined) throw new Error(`${file} is missing: run npm run build`);
    for (const alias of checker.getExportsOfModule(module)) {
      const symbol = alias.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(alias) : alias;
      lines.push(`export ${entry} ${alias.name}`);
      if (!exported.has(symbol))
        exported.set(symbol, entry === '.' ? alias.name : `${entry.slice(2)}#${alias.name}`);
    }
  }
  const types = [...exported]
    .filter(([symbol]) => symbol.flags & ts.SymbolFlags.Type)
    .map(([symbol, name]) => ({ name, type: checker.getDeclaredTypeOfSymbol(symbol) }));
  for (const { name, type } of types) if (!writer.names.has(type)) writer.names.set(type, name);
  for (const { name, type } of types) writer.write(name, type, [], writer.names.get(type) === name);
  for (const [symbol, name] of exported)
    if (symbol.flags & ts.SymbolFlags.Value)
      writer.write(
        symbol.flags & ts.SymbolFlags.Type ? `${name}.constructor` : name,
        checker.getTypeOfSymbol(symbol),
        [],
      );
  return [...lines, ...writer.lines];
}

/** @param {ts.Symbol | undefined} symbol */
function isForeign(symbol) {
  return (
    symbol?.declarations?.every((node) => node.getSourceFile().fileName.includes('/node_modules/')) === true
  );
}

/** @param {ts.Declaration | undefined} node */
function isHidden(node) {
  if (node === undefined) return false;
  return (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0;
}

class TypeWriter {
  /** @type {string[]} */
  lines = [];
  /** @type {Map<ts.Type, string>} */
  names = new Map();

  /** @param {ts.TypeChecker} checker @param {(path: string, name: string) => boolean} wasWrittenOut */
  constructor(checker, wasWrittenOut) {
    this.checker = checker;
    this.wasWrittenOut = wasWrittenOut;
  }

  /** @param {string} path @param {ts.Type} type @param {ts.Type[]} outer the types being written out @returns {void} */
  write(path, type, outer, isDefinition = false) {
    const { checker } = this;
    const add = (/** @type {string} */ text) => void this.lines.push(`type ${path}: ${text}`);
    if (outer.includes(type) && !this.names.has(type)) return add('(recursive)');
    const inner = [...outer, type];
    const reference = /** @type {ts.TypeReference} */ (type);
    const isObject = (type.flags & ts.TypeFlags.Object) !== 0 || type.isIntersection();
    const known = isDefinition
      ? undefined
      : (this.names.get(reference.target ?? type) ?? this.names.get(type));
    const name =
      known !== undefined && !outer.includes(type) && this.wasWrittenOut(path, known) ? undefined : known;
    if (type.isUnion()) {
      // Unions of literals are always written out: naming one must not change its lines.
      if (name !== undefined && type.types.some((member) => member.flags & ts.TypeFlags.Object))
        return add(name);
      for (const member of type.types) this.write(path + this.#variant(member), member, inner);
    } else if (type.flags & ts.TypeFlags.TypeParameter) add('(type parameter)');
    else if (!isObject)
      add(type.flags & ts.TypeFlags.BooleanLiteral ? 'boolean' : checker.typeToString(type));
    else if (
      name !== undefined ||
      checker.isTupleType(type) ||
      (isForeign(type.symbol) && type.symbol.name !== '__type')
    ) {
      add(name ?? type.symbol?.name ?? 'tuple');
      const count = reference.target?.typeParameters?.length ?? 0;
      const given =
        count === 0 || /Buffer|Uint8Array/.test(type.symbol?.name) ? [] : checker.getTypeArguments(reference);
      for (const [index, each] of given.slice(0, count).entries())
        this.write(`${path}<${index}>`, each, inner);
    } else if (isForeign(type.aliasSymbol) && type.getCallSignatures().length > 0)
      add(type.aliasSymbol?.name ?? '');
    else this.#members(path, type, inner);
  }

  /** Tells the members of a discriminated union apart. @param {ts.Type} type */
  #variant(type) {
    const property = this.names.has(type) ? undefined : type.getProperty('kind');
    const kind = property && this.checker.getTypeOfSymbol(property);
    return kind?.isStringLiteral() ? `{${kind.value}}` : '';
  }

  /** @param {string} path @param {ts.Type} type @param {ts.Type[]} outer */
  #members(path, type, outer) {
    const { checker } = this;
    for (const member of type.getProperties()) {
      if (/^(#|prototype$)/.test(member.name) || isHidden(member.valueDeclaration) || isForeign(member))
        continue;
      const name = member.name.replace(/^__@(\w+)@\d+$/, '[$1]');
      this.write(`${path}.${name}`, checker.getTypeOfSymbol(member), outer);
    }
    for (const index of checker.getIndexInfosOfType(type)) this.write(`${path}.*`, index.type, outer);
    const constructors = CONSTRUCTED.test(path) ? type.getConstructSignatures() : [];
    for (const signature of [...type.getCallSignatures(), ...constructors]) {
      if (signature.declaration === undefined || isHidden(signature.declaration)) continue;
      for (const [index, parameter] of signature.parameters.entries())
        this.write(`${path}(${index})`, checker.getTypeOfSymbol(parameter), outer);
      this.write(`${path}()`, signature.getReturnType(), outer);
    }
  }
}
