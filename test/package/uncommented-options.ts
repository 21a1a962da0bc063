/** Finds the options of the package that have no doc comment for an editor to show. */
import type TypeScript from '@typescript/typescript6';
import { type Declarations, ts } from './declarations.js';

const HIDDEN = ts.ModifierFlags.Private | ts.ModifierFlags.Protected | ts.ModifierFlags.Static;

/**
 * Options of exported functions and of public methods that have no comment, whatever they are nested in.
 * @returns names as `inject(filter).times`, with the option that they are part of.
 */
export function uncommentedOptions(declarations: Declarations): readonly string[] {
  const walk = new OptionWalk(declarations);
  for (const { symbol } of declarations.exports)
    for (const declaration of symbol.declarations ?? [])
      for (const callable of callablesOf(declaration)) walk.parametersOf(callable);
  return walk.uncommented;
}

/** The function itself, or the methods that users call. */
function callablesOf(declaration: TypeScript.Declaration): readonly TypeScript.SignatureDeclaration[] {
  if (ts.isFunctionDeclaration(declaration)) return [declaration];
  if (!ts.isClassDeclaration(declaration) && !ts.isInterfaceDeclaration(declaration)) return [];
  return [...declaration.members].filter(
    (member): member is TypeScript.MethodDeclaration | TypeScript.MethodSignature =>
      (ts.isMethodDeclaration(member) || ts.isMethodSignature(member)) &&
      (ts.getCombinedModifierFlags(member) & HIDDEN) === 0,
  );
}

class OptionWalk {
  readonly uncommented: string[] = [];
  readonly #declarations: Declarations;
  readonly #seen = new Set<TypeScript.Type>();

  constructor(declarations: Declarations) {
    this.#declarations = declarations;
  }

  parametersOf(callable: TypeScript.SignatureDeclaration): void {
    for (const parameter of callable.parameters) {
      const type = this.#declarations.checker.getTypeAtLocation(parameter);
      this.#visit(type, `${callable.name?.getText() ?? ''}(${parameter.name.getText()})`);
    }
  }

  #visit(type: TypeScript.Type, path: string): void {
    const { checker, isOwn } = this.#declarations;
    if (this.#seen.has(type)) return;
    this.#seen.add(type);
    if (type.isUnionOrIntersection()) for (const part of type.types) this.#visit(part, path);
    // A node or a cluster is no option, and neither is a callback.
    if (type.isUnionOrIntersection() || type.isClass() || type.getCallSignatures().length > 0) return;
    if (checker.isArrayType(type) || checker.isTupleType(type))
      for (const item of checker.getTypeArguments(type as TypeScript.TypeReference)) this.#visit(item, path);
    for (const property of type.getProperties()) {
      const [declaration] = property.declarations ?? [];
      if (declaration === undefined || !ts.isPropertySignature(declaration) || !isOwn(declaration)) continue;
      const name = `${path}.${property.name}`;
      const isSilent = property.getDocumentationComment(checker).length === 0;
      if (isSilent) this.uncommented.push(name);
      this.#visit(checker.getTypeOfSymbol(property), name);
    }
  }
}
