import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { secretVariables } from '../../src/run/drill/secret-variables.js';

it("the drill command takes each variable with a secret's name for a secret, and no other", () => {
  const folder = mkdtempSync(join(tmpdir(), 'variables-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, '.env'), '\ufeffJWT_SECRET="of file"\r\nNAME=shop\r\n');
  const secret = ['PGPASSWORD', 'DB_PASS', 'MYSQL_PWD', 'SECRET_KEY_BASE', 'STRIPE_KEY', 'GITHUB_TOKEN'];
  const plain = [
    'PWD',
    'OLDPWD',
    'SSH_AUTH_SOCK',
    'GIT_AUTHOR_NAME',
    'TOKEN_TTL',
    'KEY_PREFIX',
    'MAX_TOKENS',
  ];
  const env = { ...Object.fromEntries([...secret, ...plain].map((name) => [name, name])), USE_AUTH: 'true' };
  const command = ['sh', '-c', "PORT=3000 API_KEY='of command' node web.js"];
  expect(secretVariables(command, env, join(folder, '.env'))).toEqual([...secret, 'of command', 'of file']);
  expect(secretVariables([], {}, folder)).toEqual([]);
});
