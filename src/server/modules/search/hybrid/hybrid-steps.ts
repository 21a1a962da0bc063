/** Reads the steps of FT.HYBRID, which has fewer forms of them than FT.AGGREGATE. */
import type { ByteString } from '../../../resp/byte-string.js';
import { type AggregateStep, MAX_RESULTS, parseAggregateStep } from '../aggregate/steps.js';
import type { ArgumentReader } from '../arguments.js';
import { badArguments, throwUnsupported } from '../errors.js';

export function refuseHybridStep(form: string): never {
  return throwUnsupported(`${form} in FT.HYBRID`);
}

export const isLoadAll = ({ kind }: AggregateStep): boolean => kind === 'load-all';
export const isLoad = ({ kind }: AggregateStep): boolean => kind === 'load' || kind === 'load-all';

/** Parses one step into `steps`. @returns false if the next argument does not begin a step. */
export function parseHybridStep(args: ArgumentReader, steps: AggregateStep[], maxResults: number): boolean {
  const { word, position } = args;
  if (word === 'LOAD' && steps.some((step) => !isLoad(step) && step.kind !== 'arrange'))
    refuseHybridStep('LOAD after GROUPBY, APPLY or FILTER');
  if (!parseAggregateStep(args, steps, { offset: MAX_RESULTS, count: maxResults })) return false;
  const [, count, ...rest] = args.takenSince(position);
  if (['LOAD', 'SORTBY', 'GROUPBY'].includes(word) && Number(count) === 0)
    refuseHybridStep(`${word} without fields`);
  if (word === 'SORTBY' && rest.length > Number(count)) refuseHybridStep('SORTBY with MAX');
  if (word === 'LOAD') {
    checkPrefixes(rest);
    const loads = steps.filter(isLoad);
    if (loads.length > 1 && loads.some(isLoadAll)) refuseHybridStep('LOAD * with another LOAD');
  }
  return true;
}

/** @param list the paths of LOAD, each with an optional `AS name`. */
function checkPrefixes(list: readonly ByteString[]): void {
  for (let at = 0; at < list.length; at += /^AS$/i.test(list[at + 1] ?? '') ? 3 : 1)
    if (!/^[@$]/.test(list[at]!)) badArguments(`Missing @ prefix for field name \`${list[at]}\` in LOAD`);
}
