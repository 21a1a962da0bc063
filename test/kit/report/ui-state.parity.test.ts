/** The state that the web UI gets of real servers. */
import { describe, expect, it } from 'vitest';
import { startServer } from '../../../src/index.js';
import { ApiSession } from '../../../src/kit/control/http/api-session.js';
import type { UiUpdate } from '../../../src/kit/report/ui-state-changes.js';
import { needs, redisServer } from '../../support/needs.js';

const engine = redisServer();

describe('the web UI on an engine', needs(engine), () => {
  it("knows the database and the transaction of the Shell's connection", async () => {
    await using server = await startServer({ engine: engine.path });
    const api = new ApiSession(server);
    const { handle: shell } = (await api.call('openShell', {})) as { handle: number };
    const after = async (...lines: string[]) => {
      for (const line of lines)
        await api
          .call('shellCommand', { shell, node: server.primary.name, args: line.split(' ') })
          .catch(() => undefined);
      const { db, isInTransaction } = ((await api.call('pictureChanges', { shell })) as UiUpdate)
        .sessions![0]!;
      return { db, isInTransaction };
    };
    expect(await after('SELECT 2', 'SELECT 99')).toEqual({ db: 2, isInTransaction: false });
    expect(await after('MULTI', 'SELECT 3')).toEqual({ db: 2, isInTransaction: true });
    expect(await after('EXEC')).toEqual({ db: 3, isInTransaction: false });
    expect(await after('MULTI', 'SELECT 4', 'DISCARD')).toEqual({ db: 3, isInTransaction: false });
    expect(await after('MULTI', 'NOSUCH', 'EXEC')).toEqual({ db: 3, isInTransaction: false });
    expect(await after('MULTI', 'RESET')).toEqual({ db: 0, isInTransaction: false });
  });
});
