/** How the nodes see each other: a row for each distinct view, a column for each node. */
import type { JSX } from 'preact';
import { abbreviateList, countWithNoun } from '../../base/words.js';
import { nodeLabel, selectedNodeName, uiState } from '../store.js';
import { Scroll } from './scroll.js';

const MEANINGS: Readonly<Record<string, readonly [sign: string, words: string]>> = {
  '.': ['·', 'healthy, and as most nodes see it'],
  p: ['PFAIL', 'possibly failing'],
  F: ['FAIL', 'failed'],
  d: ['differs', 'its role, epoch or slots differ from what most nodes see'],
  h: ['new', 'handshake in progress'],
  '?': ['?', 'unknown'],
};

/** In larger clusters, the most suspected nodes come first, and those that are healthy in every view get no column. */
const SMALL_CLUSTER = 16;
const MAX_SHOWN = 60;

export function ViewsTable(): JSX.Element {
  const nodes = uiState.value?.nodes ?? [];
  const viewers = new Map<string, string[]>();
  for (const { name, sees } of nodes)
    if (sees !== '') viewers.set(sees, [...(viewers.get(sees) ?? []), name]);
  if (viewers.size === 0) return <p class="empty">No node is running.</p>;
  const views = [...viewers].sort(([, one], [, other]) => other.length - one.length);
  const all = nodes.map(({ name }, index) => ({
    name,
    index,
    suspicions: views.reduce((sum, [sees, names]) => sum + (sees[index] === '.' ? 0 : names.length), 0),
  }));
  const subjects =
    nodes.length <= SMALL_CLUSTER
      ? all
      : all
          .filter(({ suspicions }) => suspicions > 0)
          .sort((one, other) => other.suspicions - one.suspicions);
  const columns = subjects.slice(0, MAX_SHOWN);
  return (
    <div>
      <p class="hint">
        {views.length > 1
          ? `The running nodes have ${views.length} different views of the cluster.`
          : 'All running nodes have the same view of the cluster.'}
        {Math.max(views.length, subjects.length) > MAX_SHOWN &&
          ` The first ${MAX_SHOWN} rows and columns are shown.`}
      </p>
      {columns.length > 0 && (
        <Scroll label="Views">
          <table class="views">
            <thead>
              <tr>
                <th>Seen by</th>
                {columns.map(({ name }) => (
                  <th key={name}>{nodeLabel(name)}</th>
                ))}
              </tr>
            </thead>
            <tbody>
              {views.slice(0, MAX_SHOWN).map(([sees, names]) => (
                <tr key={sees}>
                  <th title={abbreviateList(names, 20)}>
                    <button
                      type="button"
                      class="link-button"
                      onClick={() => {
                        selectedNodeName.value = names[0] ?? null;
                      }}
                    >
                      {names.length > 3
                        ? countWithNoun(names.length, 'node')
                        : abbreviateList(names.map(nodeLabel))}
                    </button>
                  </th>
                  {columns.map(({ name, index }) => {
                    const letter = sees[index] ?? '?';
                    const [sign, words] = MEANINGS[letter] ?? [];
                    return (
                      <td
                        key={name}
                        class={`see-${letter === '.' ? 'same' : letter === '?' ? 'unknown' : letter}`}
                        title={`${name}: ${words}`}
                      >
                        {sign}
                      </td>
                    );
                  })}
                </tr>
              ))}
            </tbody>
          </table>
        </Scroll>
      )}
    </div>
  );
}
