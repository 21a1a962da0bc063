/**
 * Applies network partitions to MIGRATE between real servers. To our proxy in front of the target, the source
 * server looks like any client. So a RESTORE counts as part of a migration if some server is running a
 * MIGRATE to that target.
 */
import type { ClientSession } from '../../../server/node/clients/client-session.js';
import type { CommandAction } from '../../../server/node/clients/command-interceptor.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import type { FrameInfo } from '../../../server/virtual-network/network.js';
import { FaultInjectingPipe } from './fault-injecting-pipe.js';
import type { RelayHost } from './relay-host.js';

/**
 * Holds a RESTORE that MIGRATE sends across a partition. It is dropped if the source gives up before the
 * partition heals.
 * @returns null for other commands.
 */
export function holdMigrateAcrossPartition(
  host: RelayHost,
  session: ClientSession,
  [name = '']: readonly ByteString[],
): CommandAction | null {
  const { network, backend } = host;
  if (!network.hasRules || !/^restore(?:-asking)?$/i.test(name)) return null;
  const migration = backend.migrationTo?.(host.name);
  if (migration === undefined) return null;
  const { source, command } = migration;
  const request: FrameInfo = {
    from: source,
    to: host.name,
    traffic: 'migration',
    step: 'connect',
    payload: undefined,
    bytes: 0,
  };
  const answer: FrameInfo = { ...request, from: host.name, to: source, step: 'accept' };
  if (!network.isCut(request) && !network.isCut(answer)) return null;
  const start = (proceed: () => void): void => {
    const arrive = (): void => {
      if (backend.migrationTo?.(host.name)?.command === command) proceed();
      else session.close('partition');
    };
    new FaultInjectingPipe(network).push(request, () =>
      new FaultInjectingPipe(network).push(answer, () => host.input(arrive)),
    );
  };
  return { kind: 'wait', start };
}
