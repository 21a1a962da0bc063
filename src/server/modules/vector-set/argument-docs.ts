/** The arguments for COMMAND DOCS, in the notation of commands/arguments/notation.ts. */
export const vectorSetArguments: Readonly<Record<string, string>> = {
  vadd: 'key:key#0 REDUCE>reduce(dim:int)? format(!FP32 | !VALUES) vector element !CAS? quant_type(!NOQUANT | !BIN | !Q8)? EF>build-exploration-factor:int? SETATTR>attributes? M>numlinks:int?',
  vcard: 'key:key#0',
  vdim: 'key:key#0',
  vemb: 'key:key#0 element !RAW?',
  vgetattr: 'key:key#0 element',
  vinfo: 'key:key#0',
  vismember: 'key:key#0 element',
  vlinks: 'key:key#0 element !WITHSCORES?',
  vrandmember: 'key:key#0 count:int?',
  vrange: 'key:key#0 start end count:int?',
  vrem: 'key:key#0 element',
  vsetattr: 'key:key#0 element json',
  vsim: 'key:key#0 format(!ELE | !FP32 | !VALUES) vector_or_element !WITHSCORES? !WITHATTRIBS? COUNT>count:int? EPSILON>max_distance:double? EF>search-exploration-factor:int? FILTER>expression? FILTER-EF>max-filtering-effort:int? !TRUTH? !NOTHREAD?',
};
