/** Finds a running cluster and calls its HTTP API. */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { describeValue } from '../base/arguments.js';
import { readEnvVariable } from '../base/environment.js';
import { CommandLineError } from './command-line-error.js';
import { runningClusters } from './running-clusters.js';

/** @param at a control address or its port. */
export function controlUrlOf(at = readEnvVariable('REDIS_TEST_CLUSTER_CONTROL') ?? ''): URL {
  if (/^http:/i.test(at) && URL.canParse(at)) return new URL(at);
  if (!/^\d*$/.test(at))
    throw new CommandLineError(
      `a control address looks like http://127.0.0.1:41234/?token=..., or is the port alone; got ${describeValue(at)}`,
    );
  const running = runningClusters().toSorted((a, b) => a.index - b.index);
  const found = running.map(({ address }) => new URL(address)).filter(({ port }) => at === '' || port === at);
  // Of the clusters of one `start`, the first is the default.
  if (found.length > 1 && new Set(running.map(({ pid }) => pid)).size > 1)
    throw new CommandLineError(
      `several clusters are running; choose one with --at ${found.map(({ port }) => port).join(' or --at ')}`,
    );
  if (found[0] !== undefined) return found[0];
  throw new CommandLineError(
    at === ''
      ? 'no running cluster found; start one with redis-test-cluster start --control'
      : `no running cluster has the control port ${at}`,
  );
}

export async function post(address: URL, name: string, params: object): Promise<unknown> {
  const headers = { Authorization: `Bearer ${address.searchParams.get('token') ?? ''}` };
  let response: IncomingMessage;
  let result: unknown;
  try {
    const sent = request(new URL(`/v1/${name}`, address), { method: 'POST', headers }).end(
      JSON.stringify(params),
    );
    [response] = await once(sent, 'response');
    sent.on('error', () => undefined);
    result = await json(response);
  } catch (cause) {
    throw new CommandLineError(`no cluster answers at ${address.host}: ${(cause as Error).message}`, {
      cause,
    });
  }
  if (response.statusCode === 200) return result;
  throw new CommandLineError(
    (result as { error?: Error } | null)?.error?.message ?? `HTTP ${response.statusCode}`,
  );
}
