/** The log level of lifecycle messages: warning before 7.2, notice since. */
import { perRelease, until } from './since.js';

export const lifecycleLogLevel = perRelease<'notice' | 'warning'>('notice', [until('7.2'), 'warning']);
