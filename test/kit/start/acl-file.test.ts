/** The directive `aclfile` with the absolute path of a file on the user's disk. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startSentinel, startServer, type TestNode } from '../../../src/index.js';
import { MARKED_ENCODINGS } from '../../support/encodings.js';
import { needs, posix, redisServer } from '../../support/needs.js';
import { errorMatching, startWithManualClock } from '../components/testkit.js';

const real = redisServer();
const usersFile = (user: string): string =>
  `user default on nopass ~* &* +@all\nuser ${user} on >pw +@read\n`;
const usersOf = (node: TestNode) => node.command('ACL', 'USERS');

function savedAclFile(): string {
  const folder = mkdtempSync(join(tmpdir(), 'my üsers-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const aclfile = join(folder, 'users.acl');
  writeFileSync(aclfile, usersFile('reports'));
  return aclfile;
}

it('the users of an aclfile on disk exist on every node, also on one that is added later', async () => {
  const aclfile = savedAclFile();
  const cluster = await startWithManualClock({ config: { aclfile } });
  rmSync(aclfile);
  await cluster.addNode();
  for (const node of cluster.nodes) expect(await usersOf(node)).toEqual(['default', 'reports']);
  await using group = await startSentinel({ clock: 'manual', config: { aclfile: savedAclFile() } });
  expect(await usersOf(group.primary)).toEqual(['default', 'reports']);
});

it('the users of an aclfile on disk exist on a real server too', needs(real), async () => {
  await using server = await startServer({ engine: real.path, config: { aclfile: savedAclFile() } });
  expect(await usersOf(server.primary)).toEqual(['default', 'reports']);
});

it('an aclfile on disk is copied, so that ACL SAVE, ACL LOAD, a restart and a reset use only the copy', async () => {
  const aclfile = savedAclFile();
  await using server = await startServer({ clock: 'manual', config: { aclfile } });
  const { primary } = server;
  await primary.command('ACL', 'SETUSER', 'saved');
  await primary.command('ACL', 'SAVE');
  expect(readFileSync(aclfile, 'utf8')).toBe(usersFile('reports'));
  writeFileSync(aclfile, usersFile('later'));
  await primary.command('ACL', 'SETUSER', 'unsaved');
  await primary.command('ACL', 'LOAD');
  expect(await usersOf(primary)).toEqual(['default', 'reports', 'saved']);
  await primary.restart();
  expect(await usersOf(primary)).toEqual(['default', 'reports', 'saved']);
  await server.reset();
  expect(await usersOf(primary)).toEqual(['default', 'reports']);
});

it(
  'an aclfile on disk is overridden by an entry with the same path in the option files',
  needs(posix()),
  async () => {
    const aclfile = savedAclFile();
    for (const name of [aclfile, basename(aclfile)]) {
      const config = { aclfile, dir: dirname(aclfile) };
      await using server = await startServer({ config, files: { [name]: usersFile('entry') } });
      expect(await usersOf(server.primary)).toEqual(['default', 'entry']);
    }
  },
);

it('an aclfile on disk is refused if it is missing, unreadable, or named by a relative path', async () => {
  const folder = dirname(savedAclFile());
  for (const aclfile of [join(folder, 'other.acl'), 'package.json'])
    await expect(startServer({ config: { aclfile } })).rejects.toThrow('No such file or directory');
  await expect(startServer({ config: { aclfile: folder } })).rejects.toMatchObject(
    errorMatching('INVALID_ARGUMENT', 'Is a directory. Name a readable file'),
  );
});

it.each(MARKED_ENCODINGS)(
  'an aclfile in %s is refused as by Redis, and the error names its byte order mark',
  async (_, encode) => {
    const aclfile = savedAclFile();
    writeFileSync(aclfile, encode(usersFile('reports')));
    await expect(startServer({ config: { aclfile } })).rejects.toThrow(
      /should start with user keyword.*\nThe file begins with a byte order mark/,
    );
  },
);
