/** What a control server can be asked about one node; the parameter `node` says which. */
import { invalid } from '../../base/arguments.js';
import { TestNode } from '../../testkit/nodes/test-node.js';
import { acts, type Method, only, type Params } from './method.js';
import {
  ARGUMENTS,
  CALLS,
  CLIENT_FAULT,
  CLIENTS,
  DELAY,
  DURATION,
  HITS,
  NODE,
  PUSH,
  SIGNED_DURATION,
  type Takes,
  WORDS,
} from './schemas.js';

type Run = (node: TestNode, params: Params) => unknown;

const of = (call: string, says: string, takes: Takes, run: Run): Method =>
  acts(says, { node: NODE, ...takes }, (_context, { node, ...params }) => {
    if (!(node instanceof TestNode))
      invalid(call, 'node must be a node, such as { "$node": "127.0.0.1:7000" }');
    return run(node, params);
  });

export const nodeMethods: Readonly<Record<string, Method>> = {
  'node.command': of(
    'command()',
    'Runs a command on a node, on one connection that keeps its state. Gives the reply.',
    { args: ARGUMENTS },
    (node, params) => node.command(...only('command()', params, ['args'])['args']),
  ),
  'node.commandBuffer': of(
    'commandBuffer()',
    'Runs a command on a node. Gives the reply with its texts as bytes.',
    { args: ARGUMENTS },
    (node, params) => node.commandBuffer(...only('commandBuffer()', params, ['args'])['args']),
  ),
  'node.kill': of('kill()', 'Ends the process of a node at once, as SIGKILL would.', {}, (node) =>
    node.kill(),
  ),
  'node.restart': of(
    'restart()',
    'Starts the process of a node again, on the same ports.',
    {
      'data?': WORDS('Default: what its disk has.', 'kept', 'lost'),
      'loadingFor?': DURATION,
      'nodesConf?': WORDS(
        'Default kept. Lost: it comes back as a new node that knows nobody.',
        'kept',
        'lost',
      ),
    },
    (node, params) => node.restart(params),
  ),
  'node.pause': of(
    'pause()',
    'Stops a node as SIGSTOP does: its sockets stay open, nothing is answered.',
    {},
    (node) => node.pause(),
  ),
  'node.resume': of('resume()', 'Lets a paused node go on, as SIGCONT does.', {}, (node) => node.resume()),
  'node.jumpClock': of(
    'jumpClock()',
    'Sets the clock of the machine of a node, forward, or back with a minus.',
    { by: SIGNED_DURATION },
    (node, { by }) => node.jumpClock(by),
  ),
  'node.blackhole': of(
    'blackhole()',
    'Lets a node vanish from the network: nothing goes in or out.',
    {},
    (node) => node.blackhole(),
  ),
  'node.lag': of(
    'lag()',
    'What the master of this node sends arrives so much later.',
    { by: DELAY },
    (node, { by }) => node.lag(by),
  ),
  'node.pauseReplication': of(
    'pauseReplication()',
    'What the master of this node sends does not arrive.',
    {},
    (node) => node.pauseReplication(),
  ),
  'node.refuseConnections': of(
    'refuseConnections()',
    'Lets no client in; open connections stay.',
    { 'how?': WORDS('Default refuse.', 'refuse', 'reset', 'stall'), ...HITS },
    (node, params) => node.refuseConnections(params),
  ),
  'node.push': of(
    'push()',
    'Pushes a message to clients of this node that speak RESP3. Gives how many connections get it.',
    { message: PUSH, ...CLIENTS },
    (node, { message, ...filter }) => node.push(message, filter),
  ),
  'node.resetConnections': of(
    'resetConnections()',
    'Resets open connections of clients to this node at once, idle ones too. Gives how many.',
    CLIENTS,
    (node, filter) => node.resetConnections(filter),
  ),
  'node.inject': of(
    'inject()',
    'Injects a fault into what clients do with this node.',
    { fault: CLIENT_FAULT, ...CALLS, ...HITS },
    (node, { fault, ...filter }) => node.inject(fault, filter),
  ),
};
