/** What a control server can be asked about faults, moves and messages that the client has handles of. */

import { invalid } from '../../base/arguments.js';
import { ClientFault } from '../../testkit/faults/client-fault.js';
import { Fault } from '../../testkit/faults/fault.js';
import { Hold, type InFlightMessage } from '../../testkit/faults/link-faults.js';
import { SlotMove } from '../../topologies/cluster/moves/slot-move.js';
import { endOf, progressOf } from './handles.js';
import { acts, ends, type Method, reads } from './method.js';
import { COUNT, DURATION, HANDLE, NUMBER, PAUSE_AT, REAL_TIMEOUT } from './schemas.js';

export const handleMethods: Readonly<Record<string, Method>> = {
  'fault.hits': reads(
    'How often a fault took effect.',
    { handle: HANDLE },
    ({ handles }, { handle }) => handles.get('hits', handle, Fault).hits,
  ),
  'fault.log': reads(
    'What a fault took effect on.',
    { handle: HANDLE },
    ({ handles }, { handle }) => handles.get('log', handle, Fault).log,
  ),
  'fault.isActive': reads(
    'Whether a fault is in force.',
    { handle: HANDLE },
    ({ handles }, { handle }) => handles.get('isActive', handle, Fault).isActive,
  ),
  'fault.whenHit': reads(
    'Answers when a fault has taken effect that often. Waits in real time.',
    { handle: HANDLE, 'times?': COUNT, 'timeout?': DURATION, 'timeoutMs?': REAL_TIMEOUT },
    ({ handles }, { handle, times, ...options }) =>
      handles.get('whenHit()', handle, Fault).whenHit(times, options),
  ),
  'fault.held': reads(
    'The messages or commands that a fault holds, each with a number.',
    { handle: HANDLE },
    ({ handles }, { handle }) => {
      const fault = handles.get('held', handle, Fault);
      if (fault instanceof Hold || fault instanceof ClientFault) return handles.encodeMessages(fault.held);
      return invalid('held', 'this fault holds nothing');
    },
  ),
  // Not one of those who disturb: whoever lost the cluster may still end what is his own.
  dispose: ends(
    'Ends a fault, a recording or a move that is not finished.',
    { handle: HANDLE },
    async ({ handles }, { handle }) => await endOf(handles.get('dispose()', handle, Object)),
  ),
  'message.deliver': acts(
    'Lets a message or a command that was shown as held or in flight arrive.',
    { number: NUMBER },
    ({ handles }, { number }) => {
      const message = handles.message('deliver()', number);
      if ('release' in message) message.release();
      else message.deliver();
    },
  ),
  'message.drop': acts('A message of the bus never arrives.', { number: NUMBER }, ({ handles }, { number }) =>
    (handles.message('drop()', number) as Partial<InFlightMessage>).drop?.(),
  ),
  'move.step': acts(
    'The next step of a paused move of a slot.',
    { handle: HANDLE },
    async ({ handles }, { handle }) => {
      const move = handles.get('step()', handle, SlotMove);
      await move.step();
      return progressOf(move);
    },
  ),
  'move.continue': acts(
    'A paused move of a slot goes on to its end.',
    { handle: HANDLE },
    async ({ handles }, { handle }) => {
      const move = handles.get('continue()', handle, SlotMove);
      await move.continue();
      return progressOf(move);
    },
  ),
  'move.continueTo': acts(
    'A paused move of a slot goes on to a point.',
    { handle: HANDLE, point: PAUSE_AT },
    async ({ handles }, { handle, point }) => {
      const move = handles.get('continueTo()', handle, SlotMove);
      await move.continueTo(point);
      return progressOf(move);
    },
  ),
  'move.abort': acts(
    'Takes a paused move of a slot back.',
    { handle: HANDLE },
    async ({ handles }, { handle }) => {
      const move = handles.get('abort()', handle, SlotMove);
      await move.abort();
      return progressOf(move);
    },
  ),
};
