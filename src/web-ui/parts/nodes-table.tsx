/** All nodes as a table: the text alternative to the ring. */

import type { JSX } from 'preact';
import type { UiNode } from '../../kit/report/ui-state.js';
import { hueOf } from '../colours.js';
import { isStandalone, nodeLabel, selectedNodeName, uiState } from '../store.js';
import { claimedSlotsText, roleText } from './node-card.js';
import { Scroll } from './scroll.js';

export function NodesTable(): JSX.Element {
  return (
    <Scroll label="Nodes">
      <table class="stacked">
        <thead>
          <tr>
            <th>Node</th>
            <th>Role</th>
            <th>State</th>
            {!isStandalone.value && (
              <>
                <th>Slots</th>
                <th class="number">Epoch</th>
              </>
            )}
            <th class="number">Lag</th>
            <th class="number">Keys</th>
            <th class="number">Clients</th>
          </tr>
        </thead>
        <tbody>
          {(uiState.value?.nodes ?? []).map((node) => (
            <Row key={node.name} node={node} />
          ))}
        </tbody>
      </table>
    </Scroll>
  );
}

/** Renders again only when the node has changed. */
function Row({ node }: { readonly node: UiNode }): JSX.Element {
  const isStopped = node.state === 'stopped';
  return (
    <tr
      class={node.state === 'running' ? '' : 'bad'}
      style={`--hue: ${hueOf(node)}`}
      aria-selected={selectedNodeName.value === node.name}
    >
      <td>
        <button
          type="button"
          class="link-button"
          onClick={() => {
            selectedNodeName.value = node.name;
          }}
        >
          <span class={`dot ${node.role}`} /> {nodeLabel(node.name)}
        </button>
      </td>
      <td>{roleText(node)}</td>
      <td>{node.state}</td>
      {!isStandalone.value && (
        <>
          <td data-label="Slots">{node.role === 'master' ? claimedSlotsText(node) : '–'}</td>
          <td class="number" data-label="Epoch">
            {isStopped ? '–' : node.configEpoch}
          </td>
        </>
      )}
      <td class={node.isLinked ? 'number' : 'number unlinked'} data-label="Lag">
        {lagText(node)}
      </td>
      <td class="number" data-label="Keys">
        {node.role === 'sentinel' || !node.hasKeyCount ? '–' : node.keys}
      </td>
      <td class="number" data-label="Clients">
        {isStopped ? '–' : node.clients}
      </td>
    </tr>
  );
}

function lagText({ role, state, lag, isLinked }: UiNode): string {
  if (lag !== null) return `${lag} B${isLinked ? '' : ', link down'}`;
  return role === 'replica' && state !== 'stopped' && !isLinked ? 'link down' : '–';
}
