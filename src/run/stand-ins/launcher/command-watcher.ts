/** Watches the commands of the servers that stand in for programs and containers, for readings of the date and for `run --hazards`. */
import type { HazardDetector } from '../../../kit/components/hazards/hazard-detector.js';
import { reportIfDateIsRead } from '../../../kit/components/time/date-readings.js';
import type { NodeProcess } from '../../../server/virtual-network/node-process.js';

const ignore = (): void => undefined;

export function watchCommands(process: NodeProcess, detector: HazardDetector | null): void {
  const node = { backendNode: process, process, master: null, slots: [], isRunning: true };
  process.interceptor = {
    onConnect: () => 'accept',
    onCommand(session, argv) {
      reportIfDateIsRead(argv);
      detector?.onCommand(node, session, argv);
      return null;
    },
    onScriptCall(call) {
      reportIfDateIsRead(call.argv);
      detector?.onScriptCall(node, call);
    },
    onAccepted: ignore,
    onPortClosed: ignore,
    onReply: ignore,
    onErrorReply: ignore,
    onWrite: ignore,
    onClosed: ignore,
  };
}
