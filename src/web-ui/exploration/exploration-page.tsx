/** The HTML report of explore(): each finding with its error, its remedy and a sequence diagram. */
import type { JSX } from 'preact';
import type { ExplorationReport, FindingSection } from '../../explore/report/reporter.js';
import { ThemeButton } from '../parts/theme-button.js';
import { SequenceDiagram } from './sequence-diagram.js';

export function readEmbeddedExploration(document: Document): ExplorationReport | null {
  return JSON.parse(
    document.getElementById('exploration')?.textContent ?? 'null',
  ) as ExplorationReport | null;
}

export function ExplorationPage({ headline, summary, sections }: ExplorationReport): JSX.Element {
  return (
    <>
      <header>
        <h1>{headline}</h1>
        <p class="state meta">{summary}</p>
        <ThemeButton />
      </header>
      <main class="findings">
        {sections.map((section, index) => (
          <Finding key={section.replay} {...section} title={`${index + 1}. ${section.title}`} />
        ))}
      </main>
    </>
  );
}

function Finding({
  title,
  faults,
  steps,
  error,
  source,
  remedy,
  replay,
  accept,
}: FindingSection): JSX.Element {
  return (
    <section class="card finding" aria-label={title}>
      <h2>{title}</h2>
      <SequenceDiagram steps={steps} />
      <div>
        <h3>Faults</h3>
        <p>{faults}</p>
        <h3>Failure</h3>
        <pre>{error.join('\n')}</pre>
        {source !== null && (
          <>
            <h3>Sent at</h3>
            <pre>{source}</pre>
          </>
        )}
        {remedy !== '' && (
          <>
            <h3>Remedy</h3>
            <p>{remedy}</p>
          </>
        )}
        <h3>Replay</h3>
        <pre>{replay}</pre>
        <h3>Accept</h3>
        <pre>{accept}</pre>
      </div>
    </section>
  );
}
