/** Finds the statements after which the clock must not jump. It searches text and does not parse, so a literal can match too. */

const CLOCK = String.raw`(?:\b(?:now|(?:clock|statement|transaction|utc|unix)_timestamp|sysdate)\(\d?\)|\b(?:current_timestamp|localtimestamp)\b(?:\(\d?\))?)`;
const DATE_FUNCTION = String.raw`\b(?:age|adddate|subdate|date_add|date_sub|(?:date|time|timestamp)diff|timestampadd)\s*\(`;
const BEFORE_CLOCK = String.raw`(?:[<>]=?|-|\bbetween|\band|\bepoch\s+from)[\s(]{0,80}|${DATE_FUNCTION}[^;)]{0,80}?`;
const AFTER_CLOCK = String.raw`(?:::\w+| at time zone '[^']{1,40}')?[\s)]{0,80}(?:[+<>]|-(?!-)|between\b)`;
const USES_CLOCK = new RegExp(String.raw`(?:${BEFORE_CLOCK})${CLOCK}|${CLOCK}${AFTER_CLOCK}|\$\$NOW`, 'i');
/** Much faster, and false for most statements. */
const NAMES_CLOCK = /now|timestamp|sysdate/i;

/** NUL follows the name of a prepared statement in PostgreSQL, and 1 the query attributes in MySQL. */
const START = String.raw`(?:^|[\0\x01;\n]|\*/|\bbegin)\s{0,80}`;
const NOT_ZERO = String.raw`\b(?![\s\0]*(?:=|to\b)?\s*'?0\b)`;

const INVITATIONS = [
  {
    reach: 'all',
    pattern: new RegExp(String.raw`(session_timeout|transaction_timeout|\bwait_timeout)${NOT_ZERO}`, 'i'),
  },
  {
    reach: 'open',
    pattern: new RegExp(String.raw`(pg_terminate_backend)|${START}(kill)\s|\b(force)\s*\)`, 'i'),
  },
  { reach: 'own', pattern: new RegExp(String.raw`${START}(listen)[\s"]`, 'i') },
] as const;

/** After this statement the server may send without being asked. */
export interface Invitation {
  readonly word: string;
  /** On the statement's own connection, on those that are open now, or also on later ones. */
  readonly reach: 'own' | 'open' | 'all';
}

/** @returns the text that compares or calculates with the database's clock. Storing a time stamp does not count. */
export function useOfClock(statement: string): string | null {
  return (NAMES_CLOCK.test(statement) && USES_CLOCK.exec(statement)?.[0].replace(/\s+/g, ' ')) || null;
}

export function invitationIn(statement: string): Invitation | null {
  for (const { reach, pattern } of INVITATIONS) {
    const word = pattern.exec(statement)?.slice(1).find(Boolean);
    if (word !== undefined) return { word, reach };
  }
  return null;
}
