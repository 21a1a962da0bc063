/** The arguments of the string commands, for COMMAND DOCS; the notation is that of notation.ts. */
export const stringArguments: Readonly<Record<string, string>> = {
  append: 'key:key#0 value',
  decr: 'key:key#0',
  decrby: 'key:key#0 decrement:int',
  get: 'key:key#0',
  getdel: 'key:key#0',
  getex:
    'key:key#0 expiration(EX>seconds:int | PX>milliseconds:int | EXAT>unix-time-seconds:time | PXAT>unix-time-milliseconds:time | !PERSIST)?',
  getrange: 'key:key#0 start:int end:int',
  getset: 'key:key#0 value',
  incr: 'key:key#0',
  incrby: 'key:key#0 increment:int',
  incrbyfloat: 'key:key#0 increment:double',
  lcs: 'key1:key#0 key2:key#0 !LEN? !IDX? MINMATCHLEN>min-match-len:int? !WITHMATCHLEN?',
  'lcs 7.0': 'key1:key#0 key2:key#0 !LEN? !IDX? MINMATCHLEN>len:int? !WITHMATCHLEN?',
  mget: 'key:key#0*',
  mset: 'data(key:key#0 value)*',
  'mset 7.0': 'key_value(key:key#0 value)*',
  msetnx: 'data(key:key#0 value)*',
  'msetnx 7.0': 'key_value(key:key#0 value)*',
  psetex: 'key:key#0 milliseconds:int value',
  set: 'key:key#0 value condition(!NX | !XX)?@2.6.12 !GET?@6.2.0 expiration(EX>seconds:int@2.6.12 | PX>milliseconds:int@2.6.12 | EXAT>unix-time-seconds:time@6.2.0 | PXAT>unix-time-milliseconds:time@6.2.0 | !KEEPTTL@6.0.0)?',
  setex: 'key:key#0 seconds:int value',
  setnx: 'key:key#0 value',
  setrange: 'key:key#0 offset:int value',
  stralgo:
    '!LCS input(KEYS>keys(key1:key#0 key2:key#0) | STRINGS>strings(string1 string2)) !LEN? !IDX? MINMATCHLEN>min-match-len:int? !WITHMATCHLEN?',
  strlen: 'key:key#0',
  substr: 'key:key#0 start:int end:int',
  delex:
    'key:key#0 condition(IFEQ>ifeq-value | IFNE>ifne-value | IFDEQ>ifdeq-digest:int | IFDNE>ifdne-digest:int)?',
  delifeq: 'key:key#0 value',
  digest: 'key:key#0',
  msetex:
    'numkeys:int data(key:key#0 value)* condition(!NX | !XX)? expiration(EX>seconds:int | PX>milliseconds:int | EXAT>unix-time-seconds:time | PXAT>unix-time-milliseconds:time | !KEEPTTL)?',
  'set 8.4':
    'key:key#0 value condition(!NX | !XX | IFEQ>ifeq-value@redis-8.4.0 | IFNE>ifne-value@redis-8.4.0 | IFDEQ>ifdeq-digest:int@redis-8.4.0 | IFDNE>ifdne-digest:int@redis-8.4.0)?@2.6.12 !GET?@6.2.0 expiration(EX>seconds:int@2.6.12 | PX>milliseconds:int@2.6.12 | EXAT>unix-time-seconds:time@6.2.0 | PXAT>unix-time-milliseconds:time@6.2.0 | !KEEPTTL@6.0.0)?',
  'set valkey-8.1':
    'key:key#0 value condition(!NX@2.6.12 | !XX@2.6.12 | IFEQ>comparison-value@valkey-8.1.0)? !GET?@6.2.0 expiration(EX>seconds:int@2.6.12 | PX>milliseconds:int@2.6.12 | EXAT>unix-time-seconds:time@6.2.0 | PXAT>unix-time-milliseconds:time@6.2.0 | !KEEPTTL@6.0.0)?',
  increx:
    'key:key#0 increment(BYFLOAT>float:double | BYINT>integer:int)? !SATURATE? LBOUND>lowerbound? UBOUND>upperbound? expiration(EX>seconds:int | PX>milliseconds:int | EXAT>unix-time-seconds:time | PXAT>unix-time-milliseconds:time | !PERSIST)? !ENX?',
};
