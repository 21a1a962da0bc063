import { onTestFinished } from 'vitest';

/** Sets `process.platform` until the test ends. */
export function imitatePlatform(value: NodeJS.Platform): void {
  const { platform } = process;
  Object.defineProperty(process, 'platform', { value });
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: platform }));
}
