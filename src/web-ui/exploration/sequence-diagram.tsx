/** Commands and replies between client connections and nodes, from top to bottom. It is HTML so that long commands wrap. */
import type { JSX } from 'preact';
import type { CommandStep, ReportStep } from '../../explore/report/steps.js';

const PHASES = { before: 'setup', during: 'with faults', after: 'afterwards' };

export function SequenceDiagram({ steps }: { readonly steps: readonly ReportStep[] }): JSX.Element {
  const commands = steps.filter((step) => 'text' in step);
  const lanes = [...new Set([...commands.map(clientOf), ...commands.map(({ node }) => node)])];
  const phases = steps.map((step) =>
    'omitted' in step ? null : PHASES['note' in step ? 'during' : step.phase],
  );
  const startsPhase = (index: number): boolean =>
    phases[index] !== null && phases[index] !== phases.slice(0, index).findLast(Boolean);
  return (
    <figure class="sequence" style={{ '--lanes': lanes.length }} aria-label="Sequence diagram">
      <div class="lanes">
        {lanes.map((lane) => (
          <b key={lane}>{lane}</b>
        ))}
      </div>
      <ol>
        {steps.map((step, index) => (
          <li key={index}>
            {'omitted' in step && <p class="phase">{`${step.omitted} more`}</p>}
            {startsPhase(index) && <p class="phase">{phases[index]}</p>}
            {'note' in step && <p class="incident">{step.note}</p>}

            {'text' in step && <Arrows step={step} lanes={lanes} />}
          </li>
        ))}
      </ol>
    </figure>
  );
}

function clientOf({ connection }: CommandStep): string {
  return `connection ${connection}`;
}

function mishapOf({ lost, fault, isLate, isPush }: CommandStep): string | null {
  const what = isPush ? 'message' : 'reply';
  if (isLate) return `${what} delayed`;
  if (fault === 'cut-reply') return `${what} cut off`;
  return lost === 'reply' ? `${what} lost` : null;
}

function Arrows({
  step,
  lanes,
}: {
  readonly step: CommandStep;
  readonly lanes: readonly string[];
}): JSX.Element {
  const { text, reply, lost, node, fault, isResent, isError, isPush, isWaiting } = step;
  const from = lanes.indexOf(clientOf(step));
  const mishap = mishapOf(step);
  const remark = [
    isResent && 'sent again',
    fault === 'reorder' && 'delayed',
    isWaiting && 'waiting since the setup',
    lost === 'request' && (isWaiting ? 'connection closed' : 'request lost'),
  ]
    .filter(Boolean)
    .join(', ');
  return (
    <div
      class="exchange"
      style={{ '--from': from, '--span': lanes.indexOf(node) - from }}
      title={`${clientOf(step)} to ${node}`}
    >
      {!isPush && (
        <p class="to-node" data-lost={lost === 'request'}>
          <code>{text}</code> {remark !== '' && <em>{remark}</em>}
        </p>
      )}
      {reply !== null && (
        <p class="to-client" data-lost={lost === 'reply'} data-error={isError}>
          <code>{reply}</code> {mishap !== null && <em>{mishap}</em>}
        </p>
      )}
    </div>
  );
}
