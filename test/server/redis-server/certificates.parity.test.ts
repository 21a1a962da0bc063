// Certificates that are replaced while a server runs, beside a real one.
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { expect, it } from 'vitest';
import { createCertificate } from '../../../src/server/io/certificate.js';
import { freePort } from '../../support/ports.js';
import { describeParity, findRedisServer } from '../../support/real-redis.js';
import { COMMAND_LINE, ServerProcess } from './server-process.js';

async function startWithTls(executable?: readonly string[]) {
  const port = await freePort();
  const lines = [`tls-port ${port}`, 'tls-cert-file a.crt', 'tls-key-file a.key', 'tls-auth-clients no'];
  const server = await ServerProcess.create(lines, executable);
  const issue = (name: string): string => {
    const { cert, key } = createCertificate(['localhost'], Date.now());
    writeFileSync(join(server.directory, `${name}.crt`), cert);
    writeFileSync(join(server.directory, `${name}.key`), key);
    return new X509Certificate(cert).fingerprint256;
  };
  const shown = async (): Promise<string> => {
    const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false });
    await once(socket, 'secureConnect');
    const { fingerprint256 } = socket.getPeerCertificate();
    socket.destroy();
    return fingerprint256;
  };
  const first = issue('a');
  await server.start();
  return Object.assign(server, { issue, shown, first });
}

describeParity('CONFIG SET of a certificate', () => {
  it.each(['ours', 'real'])(
    'applies to new connections, and requires the matching key: %s',
    async (whose) => {
      await using server = await startWithTls(whose === 'real' ? [findRedisServer()!] : undefined);
      const second = server.issue('b');
      await expect(server.ask('CONFIG', 'SET', 'tls-cert-file', 'b.crt')).rejects.toThrow(
        'Unable to update TLS',
      );
      expect(await server.shown()).toBe(server.first);
      expect(await server.ask('CONFIG', 'SET', 'tls-cert-file', 'b.crt', 'tls-key-file', 'b.key')).toBe('OK');
      expect(await server.shown()).toBe(second);
    },
  );
});

it('tls-auto-reload-interval finds files that changed (tlsReconfigureIfNeeded of Valkey)', async () => {
  const release = 'REDIS_TEST_CLUSTER_VERSION=valkey-9.1';
  await using server = await startWithTls(['env', release, process.execPath, COMMAND_LINE, 'server']);
  await server.ask('CONFIG', 'SET', 'tls-auto-reload-interval', '1');
  const renewed = server.issue('a');
  await expect.poll(server.shown, { timeout: 10_000 }).toBe(renewed);
});
