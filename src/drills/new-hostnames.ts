/** Gives the nodes that a drill adds a hostname, if the others have one. Clients could not reach them otherwise. */

import type { Kit } from '../kit/components/kit.js';
import { runOnNode } from '../kit/components/nodes/admin-commands.js';
import type { TestNode } from '../kit/components/nodes/test-node.js';

const HOSTNAME = 'cluster-announce-hostname';
const ENDPOINT_TYPE = 'cluster-preferred-endpoint-type';

/** Call it before the node joins the cluster. */
export async function nameLikeOthers(kit: Kit, node: TestNode): Promise<void> {
  const { clockController, hostnames, members } = kit;
  const model = members.find((other) => other !== node && other.state === 'running');
  if (model === undefined) return;
  const read = async (directive: string): Promise<string> =>
    ((await runOnNode(model, clockController, 'CONFIG', 'GET', directive)) as string[])[1] ?? '';
  const known = await read(HOSTNAME);
  if (known === '') return;
  // A name that the test has not pointed at a node, such as localhost, leads to the new node too.
  const isPointed = hostnames.answers.some(([name]) => name === known.toLowerCase());
  const name = isPointed ? known.replace(/^[^.]*/, `node-${node.port}`) : known;
  if (isPointed) hostnames.point(name, [node], {});
  const type = await read(ENDPOINT_TYPE);
  await runOnNode(node, clockController, 'CONFIG', 'SET', HOSTNAME, name, ENDPOINT_TYPE, type);
  // A later drill may restart the node. A real server without a configuration file refuses this.
  await runOnNode(node, clockController, 'CONFIG', 'REWRITE').catch(() => undefined);
}
