/**
 * An ACL user that this package adds to the real servers that it starts. The package logs in as that user, so
 * it keeps control whatever a test does to `default` or to the test's own users.
 */

import { readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { secretToken } from '../../../runtime/secret-token.js';
import type { ServerDisk } from './server-disk.js';

export class ControlUser {
  readonly name = 'redis-test-cluster';
  readonly login = [this.name, secretToken()] as const;

  /**
   * Declares the user on a server. A server takes its users either from its configuration or from an ACL
   * file. In the second case, it gets a copy of that file with the user added.
   * @returns the line to add to its configuration.
   */
  declareOn(disk: ServerDisk, aclFile: string): string {
    const rule = `user ${this.name} on >${this.login[1]} ~* &* +@all\n`;
    if (aclFile === '') return rule;
    const copy = basename(aclFile);
    const users = (disk.find(copy) ?? readFileSync(resolve(disk.path, aclFile))).toString('latin1');
    if (!users.includes(`user ${this.name} `)) disk.save(copy, Buffer.from(`${users}\n${rule}`, 'latin1'));
    return `aclfile ${JSON.stringify(copy)}\n`;
  }
}
