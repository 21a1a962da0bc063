/** A scene: a healthy cluster, and what happens to it. */
import type { JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { startClusterInMemory } from '../../kit/start/start-cluster.js';
import { callInBackground, connectSource, isBusy, speed } from '../store.js';
import { openScene, urlParams } from './address.js';
import { localSource } from './local-source.js';
import { SCENES, type Scene } from './scenes.js';

/** Fixed, so that a scene and a seed always give the same run. */
const START_TIME = Date.UTC(2030, 0, 1);
const BEAT_MS = 100;
const SPEEDS = [0, 1, 10, 100, 1000];

const scene = SCENES.find(({ name }) => name === urlParams.get('scene')) ?? (SCENES[0] as Scene);
/** As it was entered. The start checks it. */
const seed = urlParams.get('seed') || '1';

export async function playScene(): Promise<void> {
  const { masters, replicas } = scene;
  const cluster = await startClusterInMemory({
    masters,
    replicas,
    seed: Number(seed),
    clock: 'manual',
    startTime: START_TIME,
  });
  await scene.begin(cluster);
  connectSource(localSource(cluster));
}

export function SceneCard(): JSX.Element {
  useLayoutEffect(() => {
    speed.value = 0;
    let isAdvancing = false;
    const beat = async (): Promise<void> => {
      if (!speed.value || isAdvancing || isBusy.value) return;
      isAdvancing = true;
      await callInBackground('advance', { duration: speed.value * BEAT_MS });
      isAdvancing = false;
    };
    const timer = setInterval(() => void beat(), BEAT_MS);
    return () => clearInterval(timer);
  }, []);
  return (
    <section class="card scene" aria-label="Scene">
      <div class="controls">
        <select
          aria-label="Scene"
          value={scene.name}
          onChange={(event) => openScene({ scene: event.currentTarget.value, seed })}
        >
          {SCENES.map(({ name, title }) => (
            <option key={name} value={name}>
              {title}
            </option>
          ))}
        </select>
        <label>
          {'Seed '}
          <input
            size={5}
            inputmode="numeric"
            defaultValue={seed}
            onChange={(event) => openScene({ scene: scene.name, seed: event.currentTarget.value })}
          />
        </label>
        <label>
          {'Speed '}
          <select
            value={speed.value ?? 0}
            onChange={(event) => {
              speed.value = Number(event.currentTarget.value);
            }}
          >
            {SPEEDS.map((times) => (
              <option key={times} value={times}>
                {times === 0 ? 'step by step' : `${times} × real time`}
              </option>
            ))}
          </select>
        </label>
      </div>
      <p>{scene.watch}</p>
      <p class="invitation">
        {speed.value === 0 && 'The clock is paused: press Advance, or choose a speed. '}
        Click a node to inspect, kill or restart it.
      </p>
    </section>
  );
}
