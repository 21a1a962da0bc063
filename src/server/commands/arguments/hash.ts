/** The arguments of the hash commands, for COMMAND DOCS; the notation is that of notation.ts. */
export const hashArguments: Readonly<Record<string, string>> = {
  hdel: 'key:key#0 field*',
  hexists: 'key:key#0 field',
  hget: 'key:key#0 field',
  hgetall: 'key:key#0',
  hincrby: 'key:key#0 field increment:int',
  hincrbyfloat: 'key:key#0 field increment:double',
  hkeys: 'key:key#0',
  hlen: 'key:key#0',
  hmget: 'key:key#0 field*',
  hmset: 'key:key#0 data(field value)*',
  'hmset 7.0': 'key:key#0 field_value(field value)*',
  hrandfield: 'key:key#0 options(count:int !WITHVALUES?)?',
  hscan: 'key:key#0 cursor:int MATCH>pattern:pattern? COUNT>count:int?',
  hset: 'key:key#0 data(field value)*',
  'hset 7.0': 'key:key#0 field_value(field value)*',
  hsetnx: 'key:key#0 field value',
  hstrlen: 'key:key#0 field',
  hvals: 'key:key#0',
  hexpire: 'key:key#0 seconds:int condition(!NX | !XX | !GT | !LT)? FIELDS>fields(numfields:int field*)',
  hexpireat:
    'key:key#0 unix-time-seconds:time condition(!NX | !XX | !GT | !LT)? FIELDS>fields(numfields:int field*)',
  'hexpireat valkey-9.0':
    'key:key#0 unix-time-seconds:int condition(!NX | !XX | !GT | !LT)?@valkey-9.0.0 FIELDS>fields(numfields:int#0 field*)',
  hexpiretime: 'key:key#0 FIELDS>fields(numfields:int field*)',
  'hexpiretime valkey-9.0': 'key:key#0 FIELDS>fields(numfields:int#0 field*)',
  hgetdel: 'key:key#0 FIELDS>fields(numfields:int field*)',
  'hgetdel valkey-9.1': 'key:key#0 FIELDS>fields(numfields:int#0 field*)',
  hgetex:
    'key:key#0 expiration(EX>seconds:int | PX>milliseconds:int | EXAT>unix-time-seconds:time | PXAT>unix-time-milliseconds:time | !PERSIST)? FIELDS>fields(numfields:int field*)',
  'hgetex valkey-9.0':
    'key:key#0 expiration(EX>seconds:int | PX>milliseconds:int | EXAT>unix-time-seconds:time | PXAT>unix-time-milliseconds:time | !PERSIST)? FIELDS>fields(numfields:int#0 field*)',
  hpersist: 'key:key#0 FIELDS>fields(numfields:int field*)',
  'hpersist valkey-9.0': 'key:key#0 FIELDS>fields(numfields:int#0 field*)',
  hpexpire:
    'key:key#0 milliseconds:int condition(!NX | !XX | !GT | !LT)? FIELDS>fields(numfields:int field*)',
  'hpexpire valkey-9.0':
    'key:key#0 milliseconds:int condition(!NX | !XX | !GT | !LT)?@valkey-9.0.0 FIELDS>fields(numfields:int#0 field*)',
  hpexpireat:
    'key:key#0 unix-time-milliseconds:time condition(!NX | !XX | !GT | !LT)? FIELDS>fields(numfields:int field*)',
  'hpexpireat valkey-9.0':
    'key:key#0 unix-time-milliseconds:int condition(!NX | !XX | !GT | !LT)?@valkey-9.0.0 FIELDS>fields(numfields:int#0 field*)',
  hpexpiretime: 'key:key#0 FIELDS>fields(numfields:int field*)',
  'hpexpiretime valkey-9.0': 'key:key#0 FIELDS>fields(numfields:int#0 field*)',
  hpttl: 'key:key#0 FIELDS>fields(numfields:int field*)',
  'hpttl valkey-9.0': 'key:key#0 FIELDS>fields(numfields:int#0 field*)',
  'hscan 7.4': 'key:key#0 cursor:int MATCH>pattern:pattern? COUNT>count:int? !NOVALUES?',
  'hscan valkey-8.0': 'key:key#0 cursor:int MATCH>pattern:pattern? COUNT>count:int? !NOVALUES?',
  hsetex:
    'key:key#0 condition(!FNX | !FXX)? expiration(EX>seconds:int | PX>milliseconds:int | EXAT>unix-time-seconds:time | PXAT>unix-time-milliseconds:time | !KEEPTTL)? FIELDS>fields(numfields:int data(field value)*)',
  'hsetex valkey-9.0':
    'key:key#0 fields-condition(!FNX | !FXX)? expiration(EX>seconds:int | PX>milliseconds:int | EXAT>unix-time-seconds:time | PXAT>unix-time-milliseconds:time | !KEEPTTL)? FIELDS>fields(numfields:int#0 data(field value)*)',
  'hsetex valkey-9.1':
    'key:key#0 key-condition(!NX | !XX)? fields-condition(!FNX | !FXX)? expiration(EX>seconds:int | PX>milliseconds:int | EXAT>unix-time-seconds:time | PXAT>unix-time-milliseconds:time | !KEEPTTL)? FIELDS>fields(numfields:int#0 data(field value)*)',
  httl: 'key:key#0 FIELDS>fields(numfields:int field*)',
  'httl valkey-9.0': 'key:key#0 FIELDS>fields(numfields:int#0 field*)',
};
