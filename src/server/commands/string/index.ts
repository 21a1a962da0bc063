/** The commands of the string group. https://redis.io/docs/latest/commands/?group=string */
import type { CommandGroupTable } from '../command.js';
import { append, setrange } from './change-in-place.js';
import { delex, delifeq, digest } from './delete-if.js';
import { get, getrange, mget, strlen, substr } from './get.js';
import { getdel, getex } from './get-and-change.js';
import { decr, decrby, incr, incrby, incrbyfloat } from './increment.js';
import { lcs, stralgo } from './lcs.js';
import { mset, msetex, msetnx } from './multi-set.js';
import { getset, psetex, set, setex, setnx } from './set.js';

export const stringCommands: CommandGroupTable = [
  append,
  decr,
  decrby,
  delex,
  delifeq,
  digest,
  get,
  getdel,
  getex,
  getrange,
  getset,
  incr,
  incrby,
  incrbyfloat,
  lcs,
  mget,
  mset,
  msetex,
  msetnx,
  psetex,
  set,
  setex,
  setnx,
  setrange,
  stralgo,
  strlen,
  substr,
];

/** The command table calls this to load the group on demand. */
export function loadStringCommands(): CommandGroupTable {
  return stringCommands;
}
