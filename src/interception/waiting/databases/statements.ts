/** Finds the statements after which the clock must not jump. It searches text and does not parse SQL. */

const CLOCK = String.raw`(?:(?:\bpg_catalog\.)?(?:\b(?:now|(?:clock|statement|transaction|utc|unix)_timestamp|sysdate|timeofday|curtime|utc_time)|"now")\s{0,80}\(\s{0,80}(?:\d\s{0,80})?\)|(?:\btimestamp(?:tz| with(?:out)? time zone)? ?)?'now'|\b(?:(?:current_|local)time(?:stamp)?|utc_timestamp)\b(?:\s{0,80}\(\s{0,80}(?:\d\s{0,80})?\))?)`;
const DATE_FUNCTION = String.raw`\b(?:age|greatest|least|adddate|subdate|date_add|date_sub|(?:date|time|timestamp)diff|timestampadd)\s*\(`;
const BEFORE_CLOCK = String.raw`(?:[<>]=?|<@|[-+]|\bbetween(?:\s{1,80}a?symmetric)?|\boverlaps|\band|\bepoch\s+from)[\s(]{0,80}|${DATE_FUNCTION}[^;)]{0,80}?`;
const CAST = String.raw`::\s?[\w."]{1,40}(?:\s{1,80}(?:precision|varying))?(?:\s?\(\d\))?(?:\s{1,80}with(?:out)? time zone)?`;
const ZONE = String.raw`at local|at time zone\s{1,80}(?:(?:interval )?'[^']{1,40}'|[\w.]{0,80}\([^()]{0,200}\)|[\w.$"]{1,80})`;
/** MySQL's operators that are words. */
const DIVISION = String.raw`(?:div|mod)\s{1,80}[\w.?]{1,80}`;
const AFTER_CLOCK = String.raw`(?:[\s)]{0,80}(?:${CAST}|${ZONE}|${DIVISION})){0,4}[\s)]{0,80}(?:[+<>]|-(?!-)|(?:(?:not\s{1,80})?between|overlaps)\b)`;
const USES_CLOCK = new RegExp(String.raw`(?:${BEFORE_CLOCK})${CLOCK}|${CLOCK}${AFTER_CLOCK}|\$\$NOW`, 'i');
/** A fast pre-check for any mention of the database's clock, which rules out most statements. */
const NAMES_CLOCK = /now|time(?:stamp|ofday)|(?:current_|local|cur|utc_)time|sysdate/i;
const CLOCKS = new RegExp(CLOCK, 'gi');
const ENDS_WITH_OPERATOR = new RegExp(`(?:${BEFORE_CLOCK})$`, 'i');
const STARTS_WITH_OPERATOR = new RegExp(`^${AFTER_CLOCK}`, 'i');
/**
 * Matches a CTE or a subquery that selects the current time, as in `(SELECT now() AS t)`. The rest of the
 * statement can then use the time under an alias.
 */
const SELECTS_CLOCK = new RegExp(
  String.raw`(?:\(\s{0,80}select|\b(?:as|from|join|materialized)\s{0,80}\(\s{0,80}values)\b(?:(?!\bfrom\b)[^;]){0,200}?${CLOCK}`,
  'i',
);
/** Matches SQL that uses the database's clock as a table, as in `FROM leases, now() n`. */
const JOINS_CLOCK = new RegExp(
  String.raw`\b(?:from|join)\s(?:[\w\s.",]{1,200},)?\s{0,80}(?:lateral\s)?${CLOCK}`,
  'i',
);
/** Matches a comparison or a calculation, but not `<>` or the JSON arrow operators. */
const CALCULATES = new RegExp(
  String.raw`<(?!>)|(?<![<>=-])>|\s[-+]\s|\b(?:between|overlaps)\b|${DATE_FUNCTION}`,
  'i',
);
/** Words before a parenthesis that begins a list or a query, and no call. */
const KEYWORD = /^(?:values?|in|as|from|join|exists|table|row)$/i;
/** How many characters to each side of the clock are searched for the functions around it. */
const CALL_REACH = 300;
/**
 * How many mentions of the clock are checked in one statement. A bulk insert can name the clock in each of
 * its rows, which are all alike.
 */
const MAX_CLOCKS = 100;

/**
 * Matches the start of a statement. NUL follows the name of a prepared statement in PostgreSQL, and the byte
 * 1 the query attributes in MySQL.
 */
const START = String.raw`(?:^|[\0\x01;]|/\*!\d*|\b(?:begin|then|else|loop)\s)\s*`;
const TIMEOUT = String.raw`\b(?:idle_|idle_in_transaction_)?(session_timeout|transaction_timeout|wait_timeout)\b`;
const NOT_ZERO = String.raw`(?![\s\0"']*(?::?=|to\b|,)?\s*'?0\b)`;
const SET = String.raw`${START}(?:alter\s+(?:role|user|database|system)\b[^;]{0,200}?\s)?set\s`;
/** Matches the start of a variable in an SQL SET statement: the first one, or a further one after a comma. */
const VARIABLE = String.raw`(?:[^;]{0,1000}?,)?\s*(?:(?:session|local|global|persist)\s+|@@(?:\w+\.)?)?"?`;

const PUSH_TRIGGERS = [
  {
    reach: 'all',
    pattern: new RegExp(String.raw`(?:${SET}${VARIABLE}|\bset_config\s*\(\s*')${TIMEOUT}${NOT_ZERO}`, 'i'),
  },
  {
    reach: 'all',
    pattern: new RegExp(
      String.raw`${START}update\s+(?:pg_catalog\.)?pg_settings\b[^;]{0,200}?${TIMEOUT}`,
      'i',
    ),
  },
  {
    reach: 'open',
    pattern: new RegExp(
      String.raw`\b(pg_terminate_backend)\s*\(|${START}(?:(kill)\s|drop\s+database\b[^;]{0,200}?\b(force)\s*\))`,
      'i',
    ),
  },
  { reach: 'own', pattern: new RegExp(String.raw`${START}(listen)[\s"]`, 'i') },
] as const;
const OF_SERVER = /\b(?:alter|global|persist)\b/i;
const NAMES_PUSH_TRIGGER = /[-_]timeout|pg_terminate_backend|kill|force|listen/i;
/** Matches PostgreSQL's startup message, whose parameter names and values are separated by NULs. */
const STARTUP = /(?:^|\0)user\0/;
/**
 * Matches a session timeout among the startup parameters. In `options`, PostgreSQL takes a hyphen for an
 * underscore.
 */
const STARTUP_TIMEOUT = new RegExp(
  String.raw`(?:^|\0|-c\s*|--)${TIMEOUT.replaceAll('_', '[-_]')}(?=[\0=])${NOT_ZERO}`,
  'i',
);

/** Matches an SQL comment, except one that begins with an exclamation mark, whose content MySQL runs. */
const COMMENT = String.raw`--[^\n\0]*|/\*(?!!)[^]*?(?:\*/|$)`;
const ESCAPED_TEXT = String.raw`'[^'\\]*(?:\\[^][^'\\]*)*(?:'|$)`;
const NO_CODE = new RegExp(String.raw`${COMMENT}|\be${ESCAPED_TEXT}|'[^']*(?:'|$)`, 'gi');
const NO_CODE_OF_MYSQL = new RegExp(
  `${COMMENT}|#[^\\n]*|${ESCAPED_TEXT}|${ESCAPED_TEXT.replaceAll("'", '"')}`,
  'g',
);
/**
 * Matches a one-word string literal, such as '0' or the name of a setting, which cannot be mistaken for a
 * statement.
 */
const ONE_WORD = /^'\w{1,60}'$/;

/** A statement, such as LISTEN, after which the server may send without being asked. */
export interface PushTrigger {
  readonly word: string;
  /** The affected connections: the statement's own, those that are open now, or also later ones. */
  readonly reach: 'own' | 'open' | 'all';
  /** Whether the statement changes a setting of the server, which outlives the connections. */
  readonly isLasting: boolean;
}

/** @returns the text that compares or calculates with the database's clock. Storing a time stamp does not count. */
export function findClockUse(statement: string): string | null {
  if (!NAMES_CLOCK.test(statement)) return null;
  // Search the raw text first, because in a binary message, bytes can look like a comment without being one.
  const use = useIn(statement) ?? (/--|\/\*/.test(statement) ? useIn(withoutComments(statement)) : undefined);
  return use?.replace(/\s+/g, ' ') ?? null;
}

function useIn(text: string): string | undefined {
  return USES_CLOCK.exec(text)?.[0] ?? useInsideFunctions(withCasesAsCalls(text)) ?? useOfColumn(text);
}

/**
 * Wraps each CASE in parentheses, because it passes on the value of a branch as a function does an argument.
 */
function withCasesAsCalls(statement: string): string {
  return statement.replace(/\bcase\s(?:(?!\bcase\s)[^;]){1,600}?\bend\b/gi, '($&)');
}

function withoutComments(statement: string): string {
  return statement.replace(NO_CODE, (text) => (/^[-/]/.test(text) ? ' ' : text));
}

function useOfColumn(statement: string): string | undefined {
  const column = (SELECTS_CLOCK.exec(statement) ?? JOINS_CLOCK.exec(statement))?.[0];
  return column !== undefined && CALCULATES.test(statement) ? column : undefined;
}

/** Finds a comparison or a calculation with the result of a function that has the clock among its arguments, at any depth. */
function useInsideFunctions(statement: string): string | null {
  let count = 0;
  for (const { 0: clock, index } of statement.matchAll(CLOCKS)) {
    if (++count > MAX_CLOCKS) break;
    const from = Math.max(0, index - CALL_REACH);
    const text = statement.slice(from, index + clock.length + CALL_REACH);
    let call = callAround(text, index - from, index - from + clock.length);
    for (; call !== null; call = callAround(text, ...call)) {
      const [start, end] = call;
      const before = ENDS_WITH_OPERATOR.exec(text.slice(0, start))?.[0] ?? '';
      const after = STARTS_WITH_OPERATOR.exec(text.slice(end))?.[0] ?? '';
      if (before + after !== '') return before + text.slice(start, end) + after;
    }
  }
  return null;
}

/** @returns the start and the end of the innermost call or parenthesis around a part of the text. */
function callAround(text: string, start: number, end: number): [start: number, end: number] | null {
  const [open, close] = [unmatched(text, start - 1, -1), unmatched(text, end, 1)];
  if (open < 0 || close < 0) return null;
  const [call = '', name = ''] = /([\w.]*)\s?$/.exec(text.slice(Math.max(0, open - 64), open)) ?? [];
  return KEYWORD.test(name) ? null : [open - call.length, close + 1];
}

/**
 * Searches from `from` for the first unmatched parenthesis: forwards for `)` if `step` is 1, otherwise
 * backwards for `(`.
 * @returns its position; -1 if there is none.
 */
function unmatched(text: string, from: number, step: 1 | -1): number {
  let depth = 0;
  for (let at = from; at >= 0 && at < text.length; at += step) {
    if (text[at] === '(') depth += step;
    if (text[at] === ')') depth -= step;
    if (depth < 0) return at;
  }
  return -1;
}

/**
 * Finds a statement after which the server may send without being asked; null if there is none.
 * @param isMySql strings have backslash escapes, and may be in double quotes.
 */
export function pushTriggerIn(statement: string, isMySql = false): PushTrigger | null {
  if (!NAMES_PUSH_TRIGGER.test(statement)) return null;
  const parameter = STARTUP.test(statement) ? STARTUP_TIMEOUT.exec(statement)?.[1] : undefined;
  if (parameter !== undefined) return { word: parameter, reach: 'all', isLasting: false };
  const code = statement.replace(isMySql ? NO_CODE_OF_MYSQL : NO_CODE, (text) =>
    ONE_WORD.test(text) ? text : /^[-/#]/.test(text) ? ' ' : "''",
  );
  for (const { reach, pattern } of PUSH_TRIGGERS) {
    const word = pattern.exec(code)?.slice(1).find(Boolean);
    if (word !== undefined) return { word, reach, isLasting: reach === 'all' && OF_SERVER.test(code) };
  }
  return null;
}
