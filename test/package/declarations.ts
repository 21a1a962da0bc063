/** The declarations of the package as the compiler knows them. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type TypeScript from '@typescript/typescript6';

// The API of the compiler; TypeScript 7 has none yet.
export const ts = createRequire(import.meta.url)('@typescript/typescript6') as typeof TypeScript;

const ENTRIES = {
  '.': 'index.d.ts',
  './hooks': 'hooks.d.ts',
  './config': 'config.d.ts',
  './vitest': 'vitest.d.ts',
  './vitest/global-setup': 'vitest-global-setup.d.ts',
};

/** One export, with the entry that has it. */
export interface Exported {
  readonly entry: string;
  readonly name: string;
  readonly symbol: TypeScript.Symbol;
}

export interface Declarations {
  readonly checker: TypeScript.TypeChecker;
  readonly exports: readonly Exported[];
  /** Whether the node is declared by the package itself, and not by Node.js or the language. */
  isOwn(node: TypeScript.Node): boolean;
}

/** @param folder has the declarations. */
export function declarationsIn(folder: string): Declarations {
  const program = ts.createProgram(
    Object.values(ENTRIES).map((file) => join(folder, file)),
    { module: ts.ModuleKind.NodeNext, target: ts.ScriptTarget.ES2022, skipLibCheck: true, types: ['node'] },
  );
  const checker = program.getTypeChecker();
  const exports = Object.entries(ENTRIES).flatMap(([entry, file]) => {
    const source = program.getSourceFile(join(folder, file));
    const module = source === undefined ? undefined : checker.getSymbolAtLocation(source);
    if (module === undefined) throw new Error(`${file} exports nothing`);
    return checker.getExportsOfModule(module).map((exported) => {
      const isAlias = (exported.flags & ts.SymbolFlags.Alias) !== 0;
      return { entry, name: exported.name, symbol: isAlias ? checker.getAliasedSymbol(exported) : exported };
    });
  });
  return { checker, exports, isOwn: (node) => node.getSourceFile().fileName.startsWith(folder) };
}
