/** How forming, life and failover grow with the number of nodes, drawn for docs/images. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { builtPackage } from '../built-package.js';
import { type Curve, drawCurves } from '../curves.js';
import { lifeOf } from '../life.js';
import type { Row } from '../report.js';
import type { Settings } from '../settings.js';

const SIZES = [6, 10, 30, 100];
const LARGE_SIZES = [300, 1000];
const TARGET = join(import.meta.dirname, '../../../docs/images');
const NAMES = { form: 'forming', '60 s of life': 'a virtual minute', failover: 'a failover' } as const;

export async function benchCurves(settings: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return [{ what: 'curves: skipped, need `npm run build`', ours: '' }];
  const points: Record<keyof typeof NAMES, [number, number][]> = {
    form: [],
    '60 s of life': [],
    failover: [],
  };
  for (const nodes of settings.large ? [...SIZES, ...LARGE_SIZES] : SIZES) {
    const steps = await lifeOf(built, nodes / 2, 600_000);
    for (const name of Object.keys(NAMES) as (keyof typeof NAMES)[])
      points[name].push([nodes, (steps?.[name] ?? Number.NaN) / 1000]);
  }
  const curves = Object.entries(NAMES).map(
    ([name, words]): Curve => ({ name: words, points: points[name as keyof typeof NAMES] }),
  );
  mkdirSync(TARGET, { recursive: true });
  const file = join(TARGET, 'scale.svg');
  writeFileSync(
    file,
    drawCurves('CPU time by the size of the cluster', { x: 'nodes', y: 'seconds' }, curves),
  );
  return [{ what: 'curves', ours: 'docs/images/scale.svg' }];
}
