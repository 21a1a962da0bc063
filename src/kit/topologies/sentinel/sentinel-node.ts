import { TestNode } from '../../components/nodes/test-node.js';

/** One Sentinel of a group. It has the methods of a node: kill(), restart(), pause(), command(), inject() and so on. */
export class SentinelNode extends TestNode {
  /** Always `'sentinel'`. It is typed `never` so that a Sentinel can be passed wherever a TestNode can. */
  override get role(): never {
    return 'sentinel' as never;
  }
}
