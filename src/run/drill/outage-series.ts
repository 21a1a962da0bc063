/** Runs the planned outages, and prints their progress. */

import getPort from 'get-port';
import { countWithNoun, formatDuration } from '../../base/words.js';
import type { DrillArguments } from './arguments.js';
import { usesMissingFrom } from './compare-starts.js';
import type { OutageRow, StartUse } from './messages.js';
import { OutageWorker } from './outage-worker.js';
import type { PlannedOutage } from './plan.js';
import { titleOf } from './table.js';

/** How often an outage that takes long says what it is doing. */
const PROGRESS_MS = 20_000;

export class OutageSeries {
  /** Why the series has ended early. */
  ending: { readonly signal: NodeJS.Signals } | { readonly refusal: string } | null = null;
  readonly #args: readonly string[];
  readonly #given: DrillArguments;
  readonly #plan: readonly PlannedOutage[];
  readonly #rows = new Map<PlannedOutage, OutageRow>();
  /** For each deployment, the first start that has shown its uses. */
  readonly #firstStarts = new Map<number, { readonly title: string; readonly uses: readonly StartUse[] }>();
  /** The refusal for each deployment that the requests do not use. */
  readonly #unused = new Map<number, string>();
  readonly #workers: OutageWorker[] = [];
  readonly #notices = new Set<string>();

  constructor(args: readonly string[], given: DrillArguments, plan: readonly PlannedOutage[]) {
    this.#args = args;
    this.#given = given;
    this.#plan = plan;
  }

  /** In the order of the plan. */
  get rows(): OutageRow[] {
    return this.#plan.flatMap((outage) => this.#rows.get(outage) ?? []);
  }

  get useNames(): string[] {
    return [...this.#firstStarts.values()].flatMap(({ uses }) => uses.map(({ name }) => name));
  }

  async run(): Promise<void> {
    const open = this.#plan.values();
    const work = async (): Promise<void> => {
      const worker = new OutageWorker();
      this.#workers.push(worker);
      for (const outage of open)
        if (this.ending === null && !this.#unused.has(outage.deployment)) await this.#runOne(outage, worker);
      await worker.stop();
    };
    process.stderr.write(
      `Drilling ${countWithNoun(this.#plan.length, 'outage')}, each on a new start of the application.\n`,
    );
    await Promise.all(Array.from({ length: Math.min(this.#given.jobs, this.#plan.length) }, work));
    const [refusal] = this.#unused.values();
    if (this.#rows.size === 0 && refusal !== undefined) this.abort({ refusal });
  }

  /** Each process stops its application before it exits. */
  abort(ending: OutageSeries['ending']): void {
    this.ending ??= ending;
    for (const worker of this.#workers) void worker.stop();
  }

  async #runOne(outage: PlannedOutage, worker: OutageWorker): Promise<void> {
    const port = this.#given.needsFreePort ? await getPort() : 0;
    if (this.ending !== null) return;
    const title = titleOf({ outage: outage.name, deployment: outage.target });
    const startMs = performance.now();
    const progress = (text: string): unknown =>
      process.stderr.write(
        `[${this.#plan.indexOf(outage) + 1}/${this.#plan.length}] ${title}: ${text} (${formatDuration(performance.now() - startMs)})\n`,
      );
    let phase = 'starting the application';
    const timer = setInterval(() => progress(phase), PROGRESS_MS);
    const end = await worker
      .run({ ...outage, args: this.#args, port }, (message) => {
        if (message.kind === 'phase') phase = message.text;
        else if (message.kind === 'notice') this.#notice(message.text);
        else this.#onUses(outage, title, message.uses, message.answers);
      })
      .finally(() => clearInterval(timer));
    if (this.ending !== null) return;
    if (end.kind === 'row') {
      this.#rows.set(outage, end.row);
      progress(end.row.verdict);
    } else if (
      end.scope === 'deployment' &&
      outage.target !== null &&
      !this.#firstStarts.has(outage.deployment)
    ) {
      this.#unused.set(outage.deployment, end.text);
      this.#notice(`redis-test-cluster: The requests do not use ${outage.target}, so it is not drilled.\n`);
    } else this.abort({ refusal: end.text });
  }

  #onUses(
    { deployment, target }: PlannedOutage,
    title: string,
    uses: readonly StartUse[],
    answers: readonly string[],
  ): void {
    const first = this.#firstStarts.get(deployment);
    if (first === undefined) {
      this.#firstStarts.set(deployment, { title, uses });
      const names = uses.map(({ name }) => name).join(', ');
      (this.#given.isJson ? process.stderr : process.stdout).write(
        `Healthy answers: ${answers.join(', ')}\n${countWithNoun(uses.length, 'use')} of ${target ?? 'Redis'}: ${names}\n`,
      );
      return;
    }
    const { ignore = [] } = this.#given.options;
    const differences = [
      ...usesMissingFrom(uses, first.uses, ignore).map(
        (name) => `  ${name}: only in the start for ${first.title}`,
      ),
      ...usesMissingFrom(first.uses, uses, ignore).map((name) => `  ${name}: only in the start for ${title}`),
    ];
    if (differences.length === 0) return;
    const lines = [
      'drill: before any outage, two starts of the application differ in their uses of Redis, so a verdict would prove nothing.',
      ...differences,
      'Check that each worker runs after every start; --report keeps their output. If a use may be absent, name it with --ignore.',
    ];
    this.abort({ refusal: lines.join('\n') });
  }

  /** Prints a notice once for all starts. */
  #notice(text: string): void {
    // Further lines quote the application, and may differ from start to start.
    const [topic = ''] = text.split('\n', 1);
    if (!this.#notices.has(topic)) process.stderr.write(text);
    this.#notices.add(topic);
  }
}
