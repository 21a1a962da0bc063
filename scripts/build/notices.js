/** Collects the licences of the libraries whose code ends up in a bundle, and of the servers that the nodes imitate. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const PACKAGE_FOLDER = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/;
/** The bundler supplies these helpers as virtual modules. */
const HELPERS = /^\0(@oxc-project\+runtime|rolldown)\b/;
/** Packages whose files are shipped without being imported. @type {Readonly<Record<string, string>>} */
const EMBEDDED = {
  'wasmoon-lua5.1': 'Contains Lua 5.1, Copyright (C) 1994-2012 Lua.org, PUC-Rio, under the same MIT terms.',
};
/** Copies of their COPYING files. */
const SERVERS = { 'Redis 7.2': 'redis.txt', Valkey: 'valkey.txt' };

/** @returns a plugin for every bundle that ships, and a function that saves the notices in a folder afterwards. */
export function collectNotices() {
  const folders = new Set(Object.keys(EMBEDDED).map((name) => `node_modules/${name}`));
  /** @type {import('rolldown').Plugin} */
  const plugin = {
    name: 'collect-notices',
    generateBundle(_, files) {
      const ids = Object.values(files).flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
      for (const id of ids) {
        const helper = HELPERS.exec(id)?.[1]?.replace('+', '/');
        const folder = helper ? `node_modules/${helper}` : PACKAGE_FOLDER.exec(id.replaceAll('\\', '/'))?.[0];
        if (folder !== undefined) folders.add(folder);
      }
    },
  };
  const save = (/** @type {string} */ folder) =>
    writeFileSync(join(folder, 'notices.json'), JSON.stringify([...folders].map(noticeOf)));
  return { plugin, save };
}

/** @param {string[]} folders in which notices were saved */
export function joinNotices(folders) {
  const libraries = folders.flatMap((folder) =>
    JSON.parse(readFileSync(join(folder, 'notices.json'), 'utf8')),
  );
  return [
    '# Third-party notices\n',
    'The nodes follow the behaviour of Redis and Valkey, and repeat their replies and log lines.',
    'The package also contains code from the libraries that are listed after these two.\n',
    ...Object.entries(SERVERS).map(([name, file]) =>
      section(`${name} (BSD-3-Clause)`, [textOf(join(import.meta.dirname, 'licences', file))]),
    ),
    ...new Set(libraries.sort()),
  ].join('\n');
}

/** @param {string} folder */
export function noticeOf(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const files = readdirSync(folder).filter((file) => /^(licen[cs]e|copying|notice)/i.test(file));
  if (files.length === 0) throw new Error(`${name} is bundled, but has no licence file in ${folder}`);
  const texts = files.sort().map((file) => textOf(join(folder, file)));
  return section(`${name} ${version} (${license})`, texts.concat(EMBEDDED[name] ?? []));
}

/** @param {string} file */
function textOf(file) {
  return readFileSync(file, 'utf8').replaceAll('\r', '').trim();
}

/** @param {string} title @param {string[]} texts */
function section(title, texts) {
  return `## ${title}\n\n~~~\n${texts.join('\n\n')}\n~~~\n`;
}
