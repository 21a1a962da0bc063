/** Built-in nodes against Testcontainers, in turns: the start of one server and of six nodes, and a crash with the default node timeout. */
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { docker, REDIS_IMAGE, testcontainersFolder } from '../../../test/support/docker.js';
import { builtPackage } from '../built-package.js';
import { runChild } from '../child-process.js';
import { median } from '../measure.js';
import { ms, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const STEPS = ['start of one server', 'start of six nodes', 'crash of a master, until the cluster is up'];

export async function benchTestcontainers({ quick }: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null || !docker().isMet) {
    console.log(`testcontainers: skipped, it needs ${built === null ? 'npm run build' : 'a running Docker'}`);
    return [];
  }
  // Everything is downloaded before the first measurement.
  const folder = await testcontainersFolder();
  if (spawnSync('docker', ['image', 'inspect', REDIS_IMAGE]).status !== 0)
    execFileSync('docker', ['pull', REDIS_IMAGE], { stdio: 'inherit' });
  console.log(`testcontainers: ${versionsOf(folder)}, the image ${REDIS_IMAGE}, Ryuk off`);

  const rounds: { readonly ours: number[]; readonly real: number[] }[] = [];
  for (let round = 0; round < (quick ? 3 : 7); round++) {
    const [ours, real]: [number[], number[]] = [[], []];
    for (const topology of ['server', 'cluster']) {
      ours.push(...(await runChild<number[]>('built-in-nodes', [topology, built])));
      real.push(...(await runChild<number[]>('containers', [topology, folder, REDIS_IMAGE])));
    }
    rounds.push({ ours, real });
  }
  return STEPS.map((step, index) => {
    const msOf = (side: 'ours' | 'real'): number =>
      median(rounds.map((one) => one[side][index] ?? Number.NaN));
    const [ours, real] = [msOf('ours'), msOf('real')];
    return {
      what: `Testcontainers: ${step}`,
      ours: ms(ours),
      real: ms(real),
      ratio: `${times(real / ours)} faster`,
    };
  });
}

function versionsOf(folder: string): string {
  const manifest = readFileSync(join(folder, 'node_modules/testcontainers/package.json'), 'utf8');
  const engine = execFileSync('docker', ['version', '--format', '{{.Server.Version}}'], { encoding: 'utf8' });
  return `Testcontainers ${(JSON.parse(manifest) as { version: string }).version}, Docker ${engine.trim()}`;
}
