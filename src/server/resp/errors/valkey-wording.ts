/** Valkey's wording of errors that name Redis, used unless `extended-redis-compatibility` is on. */
import { ErrorReply } from '../reply.js';

const reworded = new Map<string, ErrorReply>();

export function withValkeyWording(error: ErrorReply): ErrorReply {
  if (!error.text.includes('Redis is ') && !error.text.startsWith('ERR This Redis instance')) return error;
  let words = reworded.get(error.text);
  if (words === undefined) {
    words = new ErrorReply(
      error.text
        .replace('Redis is ', 'Valkey is ')
        .replace('check the Redis logs', 'check the Valkey logs')
        .replace('This Redis instance', 'This instance')
        .replace('you have a Redis configuration', 'you have a configuration')
        .replace('in the Redis configuration', 'in the configuration'),
    );
    reworded.set(error.text, words);
  }
  return words;
}
