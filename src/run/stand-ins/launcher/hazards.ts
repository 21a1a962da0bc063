/** `run --hazards` for the standalone servers that stand in for programs and containers. */
import type { HazardDetector } from '../../../kit/testkit/hazards/hazard-detector.js';
import type { NodeProcess } from '../../../server/virtual-network/node-process.js';

const ignore = (): void => undefined;

export function recordHazards(process: NodeProcess, detector: HazardDetector): void {
  const node = { backendNode: process, process, master: null, slots: [], isRunning: true };
  process.interceptor = {
    onConnect: () => 'accept',
    onCommand(session, argv) {
      detector.onCommand(node, session, argv);
      return null;
    },
    onScriptCall: (call) => detector.onScriptCall(node, call),
    onAccepted: ignore,
    onPortClosed: ignore,
    onReply: ignore,
    onErrorReply: ignore,
    onWrite: ignore,
    onClosed: ignore,
  };
}
