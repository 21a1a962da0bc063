import { Module } from 'node:module';

/** lib/internal/modules/cjs/loader.js, 20 to 24. */
type Compilable = Module & { _compile(code: string, filename: string): void };

/** An import() through the loader of Node.js. The built files cannot call it themselves, since they are compiled without that loader. */
export async function importModule(url: string): Promise<unknown> {
  const filename = `${process.execPath}.cjs`;
  const module = new Module(filename) as Compilable;
  module._compile('module.exports = (url) => import(url);', filename);
  return await module.exports(url);
}
