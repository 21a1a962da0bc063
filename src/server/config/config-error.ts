// The error for a configuration that a node refuses to start with.

import { redactDirective, redactText } from '../../base/secrets.js';
import { type RedisVersion, releaseOf } from '../releases/releases.js';
import { isValkeyProduct } from '../releases/since.js';

/** The byte order mark of UTF-8 or UTF-16. */
const BYTE_ORDER_MARK = /^(?:\xef\xbb\xbf|\xff\xfe|\xfe\xff)/;

/** Returns a line for the end of an error about a text that begins with a byte order mark, or else ''. */
export function byteOrderMarkHint(text: string | null): string {
  return BYTE_ORDER_MARK.test(text ?? '')
    ? '\nThe file begins with a byte order mark, which editors do not show and Redis does not accept. Save it as UTF-8 without one.'
    : '';
}

export class ConfigError extends Error {
  readonly code = 'BAD_CONFIG';
  /** The reason, usually in Redis's words. */
  readonly reason: string;
  /** The line number, from 1; null if no single numbered line is at fault. */
  readonly line: number | null;
  /** The faulty line, with secrets redacted. */
  readonly lineText: string | null;
  /** A line for the end of a failed start's message, with the options that would load the configuration. */
  remedy = '';

  constructor(cause: string, line: number | null = null, text: string | null = null) {
    const reason = redactText(cause);
    const lineText = text === null ? null : redactDirective(text);
    super(lineText === null ? reason : `${reason} (in '${lineText}')${byteOrderMarkHint(lineText)}`);
    this.name = 'ConfigError';
    this.reason = reason;
    this.line = line;
    this.lineText = lineText;
  }

  /** What a server of that release prints before it exits. */
  report(version: RedisVersion): string {
    const where =
      this.lineText === null
        ? ''
        : `Reading the configuration file, at line ${this.line ?? 1}\n>>> '${this.lineText}'\n`;
    return `\n*** FATAL CONFIG FILE ERROR (${isValkeyProduct(version) ? 'Version' : 'Redis'} ${releaseOf(version).number}) ***\n${where}${this.reason}${byteOrderMarkHint(this.lineText)}\n`;
  }
}
