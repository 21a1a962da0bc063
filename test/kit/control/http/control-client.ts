/** A client of the HTTP API for tests. */
import { onTestFinished } from 'vitest';
import type { Cluster, ClusterOptions } from '../../../../src/index.js';
import { startWithManualClock } from '../../components/testkit.js';

export interface HttpReply {
  readonly status: number;
  readonly body: unknown;
}

export interface ControlClient {
  readonly cluster: Cluster;
  readonly address: string;
  readonly url: URL;
  readonly token: string;
  post(verb: string, params?: object): Promise<HttpReply>;
  get(path: string, headers?: Readonly<Record<string, string>>): Promise<HttpReply>;
  /** Returns the result of the call. @throws when the call failed. */
  call<T>(verb: string, params?: object): Promise<T>;
}

export async function openControlWithManualClock(options: ClusterOptions = {}): Promise<ControlClient> {
  const cluster = await startWithManualClock(options);
  const control = await cluster.openControl();
  onTestFinished(() => control.close());
  const url = new URL(control.address);
  const token = url.searchParams.get('token') as string;
  const authorization = { Authorization: `Bearer ${token}` };
  const replyOf = async (response: Response): Promise<HttpReply> => {
    const text = await response.text();
    const isJson = response.headers.get('content-type')?.startsWith('application/json') === true;
    return { status: response.status, body: isJson ? JSON.parse(text) : text };
  };
  const post = async (verb: string, params?: object): Promise<HttpReply> =>
    await replyOf(
      await fetch(new URL(`/v1/${verb}`, url), {
        method: 'POST',
        headers: authorization,
        ...(params === undefined ? {} : { body: JSON.stringify(params) }),
      }),
    );
  return {
    cluster,
    address: control.address,
    url,
    token,
    post,
    get: async (path, headers = {}) =>
      await replyOf(await fetch(new URL(path, url), { headers: { ...authorization, ...headers } })),
    call: async <T>(verb: string, params?: object) => {
      const { status, body } = await post(verb, params);
      if (status !== 200) throw new Error(`${verb}: ${status} ${JSON.stringify(body)}`);
      return body as T;
    },
  };
}
