/** The log level of a node's lifecycle messages. It is warning before Redis 7.2, and notice from then on. */
import { perRelease, until } from './since.js';

export const lifecycleLogLevel = perRelease<'notice' | 'warning'>('notice', [until('7.2'), 'warning']);
