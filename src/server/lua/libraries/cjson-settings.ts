/** The settings of one cjson module (cjson.new makes more of them); they live in a userdata, so Lua frees them. */
import type { LuaState } from '../state.js';

/** The metatable field that marks a table as an array. */
export const ARRAY_MARK = '__is_cjson_array';

export const INVALID_NUMBERS = { refused: 0, accepted: 1, asNull: 2 } as const;

/** Where each setting lies in the userdata, as an index of 32-bit integers. */
export const CJSON_SETTING = {
  sparseConvert: 0,
  sparseRatio: 1,
  sparseSafe: 2,
  encodeMaxDepth: 3,
  decodeMaxDepth: 4,
  encodeInvalidNumbers: 5,
  decodeInvalidNumbers: 6,
  encodeNumberPrecision: 7,
  encodeKeepBuffer: 8,
  marksArrays: 9,
  /** Whether this cjson has decode_array_with_array_mt(). */
  canMarkArrays: 10,
} as const;

export type CjsonSetting = (typeof CJSON_SETTING)[keyof typeof CJSON_SETTING];

const DEFAULTS: Readonly<Record<keyof typeof CJSON_SETTING, number>> = {
  sparseConvert: 0,
  sparseRatio: 2,
  sparseSafe: 10,
  encodeMaxDepth: 1000,
  decodeMaxDepth: 1000,
  encodeInvalidNumbers: INVALID_NUMBERS.refused,
  decodeInvalidNumbers: INVALID_NUMBERS.accepted,
  encodeNumberPrecision: 14,
  encodeKeepBuffer: 1,
  marksArrays: 0,
  canMarkArrays: 0,
};

const INTEGER_SIZE = 4;
export const SETTINGS_SIZE = INTEGER_SIZE * Object.keys(CJSON_SETTING).length;

export class CjsonSettings {
  readonly #engine: LuaState['engine'];
  readonly #pointer: number;

  constructor(engine: LuaState['engine'], pointer: number) {
    this.#engine = engine;
    this.#pointer = pointer;
  }

  reset(): void {
    for (const [name, place] of Object.entries(CJSON_SETTING)) {
      this.set(place, DEFAULTS[name as keyof typeof CJSON_SETTING]);
    }
  }

  get(setting: CjsonSetting): number {
    return this.#engine.buffer.readInt32LE(this.#pointer + INTEGER_SIZE * setting);
  }

  set(setting: CjsonSetting, value: number): void {
    this.#engine.buffer.writeInt32LE(value, this.#pointer + INTEGER_SIZE * setting);
  }
}
