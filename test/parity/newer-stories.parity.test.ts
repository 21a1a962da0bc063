// Behaviour of newer releases that no single call shows. Each story runs on a real server and on a built-in node of the
// same release.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createDumpPayload } from '../../src/server/rdb/dump-payload.js';
import { sha1Hex } from '../../src/server/scripting/script-digest.js';
import { MemoryStorage } from '../../src/server/virtual-network/memory-storage.js';
import { needs } from '../support/needs.js';
import { everyServer } from '../support/newer-servers.js';
import { type Argument, type RealConnection, startRealRedis } from '../support/real-redis.js';
import { startStandaloneNode } from './standalone-node.js';

class Client {
  readonly connection: RealConnection;
  readonly seen: unknown[];

  constructor(connection: RealConnection, seen: unknown[]) {
    this.connection = connection;
    this.seen = seen;
  }

  /** The reply, or the text of the error. */
  ask(line: string, ...more: readonly Argument[]): Promise<unknown> {
    return this.connection.command(...line.split(' '), ...more).catch((error: Error) => error.message);
  }

  /** As ask(), and both sides have to answer the same. */
  async same(line: string, ...more: readonly Argument[]): Promise<void> {
    this.seen.push([line, await this.ask(line, ...more)]);
  }

  async all(lines: string): Promise<void> {
    for (const line of lines.split(/;\s*/)) await this.same(line);
  }

  async info(fields: RegExp): Promise<void> {
    this.seen.push(String(await this.ask('INFO everything')).match(fields));
  }
}

const STORIES: Record<string, (client: Client, another: () => Promise<Client>) => Promise<void>> = {
  async 'a long member that is not added, the last entry of an unused stream, the middle of a polygon'(
    client,
  ) {
    await client.all(`ZADD z 1 a; ZADD z XX 1 ${'m'.repeat(70)}; OBJECT ENCODING z`);
    await client.all('XGROUP CREATE s g 0 MKSTREAM; XREAD STREAMS s +');
    await client.same('GEOADD places 10 10.474 a');
    await client.same(
      'GEOSEARCHSTORE near places BYPOLYGON 3 10.1714642 10.3347 10 22.7595118 10 10 STOREDIST',
    );
    await client.same('ZSCORE near a');
  },

  async 'EVAL scripts are evicted from a full script cache'(client) {
    const script = (number: number): string => `return ${number}`;
    await client.same('SCRIPT LOAD', script(0));
    for (let number = 1; number <= 500; number++) await client.ask('EVAL', script(number), 0);
    await client.same('EVALSHA', sha1Hex(script(1)), 0);
    await client.same('SCRIPT LOAD', script(2));
    for (let number = 501; number <= 503; number++) await client.same('EVAL', script(number), 0);
    await client.same('SCRIPT EXISTS', ...[0, 1, 2, 3, 4, 5].map(script).map(sha1Hex));
    await client.same('EVAL', script(3), 0);
    await client.info(/evicted_scripts:\d+|number_of_cached_scripts:\d+/g);
  },
  async 'SCRIPT SHOW includes the shebang line'(client) {
    await client.same('SCRIPT SHOW', String(await client.ask('SCRIPT LOAD', '#!lua\nreturn 1')));
  },
  async 'INFO errorstats with many custom error codes from scripts'(client) {
    for (let code = 0; code < 140; code++)
      await client.ask('EVAL', 'return {err = ARGV[1]}', 0, `E${code} x`);
    await client.all('EXEC');
    await client.info(/errorstat_.*/g);
    await client.all('CONFIG RESETSTAT; EXEC');
    await client.info(/errorstat_.*/g);
  },
  async 'a script busy-waits on os.clock()'(client) {
    await client.same('EVAL', 'local t = os.clock() while os.clock() - t < 0.001 do end return 1', 0);
  },
  async 'INFO keysizes follows every change of a key'(client) {
    for (const commands of [
      'SET s abc; SETRANGE k 1500 x; SETRANGE m 3000000 x; INCRBY n 12345; XADD x 1 a 1',
      'RPUSH l a b c d; SADD t a b; ZADD z 1 a; HSET h a 1 b 2 c 3; APPEND s defghi; SETBIT k 40000 1',
      'LPOP l; SREM t a b; SET z text; RENAME h s; DEL m; COPY l l2; MOVE n 1',
      'SWAPDB 0 1; APPEND n 6789',
      'FLUSHDB; SADD t a',
    ]) {
      await client.all(commands);
      await client.info(/db\d+_distrib_(strings_sizes|\w+_items):.*/g);
    }
  },
  async 'deprecated functions of Lua'(client) {
    // Debian has removed these Lua functions from its Redis 7.0.
    if (String(await client.ask('INFO server')).includes('redis_version:7.0')) return client.all('PING');
    await client.all('EVAL return(type(setfenv)) 0; CONFIG SET lua-enable-deprecated-api yes');
    await client.all('EVAL return(type(setfenv)..type(getfenv)..type(newproxy)) 0');
  },
  async 'no key expires on a master in import-mode'(client) {
    await client.all(`CONFIG SET import-mode yes; SET k v; PEXPIREAT k 1; DBSIZE; GET k; CLIENT IMPORT-SOURCE on;
      GET k; TTL k; CLIENT IMPORT-SOURCE off; APPEND k new; SET l v; PEXPIREAT l 1; CONFIG SET import-mode no; GET l; DBSIZE;
      CONFIG SET import-mode yes; CONFIG SET maxmemory-policy allkeys-lru maxmemory 1; SET m v; DBSIZE`);
  },
  async 'RESTORE of other RDB versions under rdb-version-check'(client) {
    for (const check of ['strict', 'relaxed']) {
      await client.same('CONFIG SET rdb-version-check', check);
      for (const version of [11, 13, 80, 81])
        await client.same('RESTORE k 0', createDumpPayload('v', version), 'REPLACE');
    }
  },
  async 'ACL LOAD and the clients of users'(client, another) {
    const [kept, gone] = [await another(), await another()];
    await client.all(
      'ACL SETUSER kept on nopass +ping; ACL SAVE; ACL SETUSER kept +echo; ACL SETUSER gone on nopass',
    );
    await kept.all('AUTH kept any; ECHO before');
    await gone.all('AUTH gone any');
    await client.all('ACL LOAD');
    client.seen.push(String(await client.ask('CLIENT LIST')).match(/user=\w+/g));
    client.seen.push(String(await kept.ask('ECHO after')).startsWith('NOPERM'));
  },
  async 'ACL users that are restricted to certain databases'(client) {
    await client.all(`ACL SETUSER u on nopass +@all ~* db=0,1; AUTH u any; SET k v; COPY k l DB 1 DB 2; SELECT 99;
      SWAPDB 2 99; SELECT 2; FLUSHALL; ACL SETUSER u db=0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15; FLUSHALL`);
  },
  async 'CLIENT KILL with several ids'(client, another) {
    const ids: number[] = [];
    for (let count = 0; count < 3; count++) ids.push(Number(await (await another()).ask('CLIENT ID')));
    const [first = 0, second = 0, third = 0] = ids;
    await client.same('CLIENT KILL ID', first, 'ID', second);
    await client.same('CLIENT KILL ID', third, third, 'SKIPME', 'yes');
  },
  async 'INFO counts expired hash fields'(client) {
    await client.all(
      'HSET h a 1 b 2 c 3; HEXPIRE h 0 FIELDS 1 a; HGETEX h EXAT 1 FIELDS 1 b; HSETEX h EXAT 1 FIELDS 1 d 4',
    );
    await client.info(/expired_(fields|subkeys):\d+/g);
    await client.all('CONFIG RESETSTAT');
    await client.info(/expired_(fields|subkeys):\d+/g);
  },
  async 'a master that becomes a replica redirects its clients'(client, another) {
    const [queuing, waiting] = [await another(), await another()];
    await queuing.all('CLIENT CAPA redirect; MULTI; SET k v');
    await waiting.all('CLIENT CAPA redirect');
    const waited = waiting.ask('BLPOP list 0');
    await expect.poll(() => client.ask('INFO clients')).toContain('blocked_clients:1');
    await client.all('REPLICAOF 127.0.0.1 0');
    client.seen.push(await waited);
    await queuing.all('EXEC; GET k');
  },
  async 'SLOWLOG entries of scripts and of secret directives'(client) {
    await client.all('CLIENT SETNAME me; CONFIG SET slowlog-log-slower-than 0; EVAL redis.call("ping") 0');
    await client.same('CONFIG SET tls-key-file-pass', '');
    const entries = (await client.ask('SLOWLOG GET 3')) as unknown[][];
    client.seen.push(entries.map(([, , , argv, , name]) => [argv, name]));
  },
  async 'extended-redis-compatibility makes Valkey report itself as Redis'(client) {
    await client.all('CONFIG SET extended-redis-compatibility yes');
    await client.info(/^(redis|server)_mode:\w+/gm);
  },
};

for (const server of everyServer()) {
  describe(`a built-in node compared with ${server.name}`, needs(server), () => compareWith(server.path));
}

function compareWith(path: string): void {
  it.each(Object.entries(STORIES))('%s', async (_title, story) => {
    const folder = mkdtempSync(join(tmpdir(), 'stories-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const config = { aclfile: join(folder, 'users.acl'), 'enable-protected-configs': 'yes' };
    writeFileSync(config.aclfile, '');
    const args = Object.entries(config).flatMap(([name, value]) => [`--${name}`, value]);
    await using real = await startRealRedis({ path, args });
    const storage = new MemoryStorage();
    storage.write('users.acl', new Uint8Array(), true);
    await using ours = await startStandaloneNode(real.ours, { ...config, aclfile: 'users.acl' }, storage);
    // The real server's handle has a connection of its own, so the built-in node gets one too.
    await ours.connect();

    const told = async (server: { connect(): Promise<RealConnection> }): Promise<unknown[]> => {
      const seen: unknown[] = [];
      const connect = async (): Promise<Client> => new Client(await server.connect(), seen);
      await story(await connect(), connect);
      return seen;
    };
    expect(await told(ours)).toEqual(await told(real));
  });
}
