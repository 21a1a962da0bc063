/** Builds one part of the package into FOLDER/dist, for parts.js: `node scripts/build/build-part.js PART FOLDER`. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { bundle } from './bundle.js';
import { collectNotices } from './notices.js';

const [part = '', folder = ''] = process.argv.slice(2);
const dist = join(folder, 'dist');
const notices = collectNotices();

/** @type {Record<import('./parts.js').Part, () => Promise<void>>} */
const BUILDS = {
  async code() {
    const { buildCode } = await import('./code.js');
    await buildCode([notices.plugin], join(dist, 'src'));
  },
  async pages() {
    const { buildPages } = await import('./pages.js');
    await buildPages([notices.plugin], dist);
  },
  async clients() {
    const program = join(folder, 'clients.mjs');
    await bundle('scripts/generate/methods/dist.ts', { file: program, codeSplitting: false });
    execFileSync(process.execPath, [program, dist], { stdio: 'inherit' });
  },
  async declarations() {
    const { buildDeclarations } = await import('./declarations.js');
    await buildDeclarations(join(folder, 'types'), join(dist, 'src'));
  },
};

await BUILDS[/** @type {keyof typeof BUILDS} */ (part)]();
notices.save(folder);
