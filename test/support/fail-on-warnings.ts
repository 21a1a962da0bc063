/** A passing test prints nothing, so a file fails if one of our warnings is printed while it runs. */
import { afterAll } from 'vitest';

/** Any test can get this warning on a loaded machine. */
const SLOW_CLOCK = 'virtual time: time passes';

const warnings: string[] = [];
const note = ({ name, message }: Error): void => {
  if (name === 'RedisTestClusterWarning' && !message.startsWith(SLOW_CLOCK)) warnings.push(message);
};

process.on('warning', note);
afterAll(() => {
  process.off('warning', note);
  if (warnings.length > 0)
    throw new Error(
      `This file printed a warning. Remove its cause, or stub process.emitWarning() and assert it:\n${warnings.join('\n')}`,
    );
});
