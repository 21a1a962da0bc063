import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export const root = dirname(import.meta.dirname);
export const read = (path) => readFileSync(join(root, path), 'utf8');
export const { name, version } = JSON.parse(read('package.json'));
export const description = 'Redis for your tests, without Docker or an installed server.';

/** Where the site is served, with a slash at the end. SITE_URL is a URL, or only its path. */
export const address = (process.env.SITE_URL ?? '').replace(/\/*$/, '/');
export const base = new URL(address, 'http://localhost').pathname;
export const repository = process.env.SITE_REPOSITORY;

/** Links to headings are written for GitHub, whose anchors differ from those of VitePress. */
export const slugify = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');
