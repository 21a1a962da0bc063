/** Lives of keys on real servers, whose clocks nobody can move: what has a time to live gets an earlier one. */
import type { ByteString } from '../../resp/byte-string.js';
import type { ServerReply } from './server-commands.js';

/** Sends the commands of the test kit; an error reply is thrown. */
export type Ask = (commands: readonly (readonly ByteString[])[]) => Promise<readonly ServerReply[]>;

/**
 * In one piece, so that no client sees some lives shortened and others not. Nothing ends here: what has no time left gets the
 * next millisecond, so that the server itself lets it expire, with its own events.
 * KEYS none; ARGV: by how many ms, whether fields of hashes have lives. Returns the keys whose life is over.
 */
const SHORTEN = `
local by, hasFields = tonumber(ARGV[1]), ARGV[2] == '1'
local time = redis.call('TIME')
local soon = time[1] * 1000 + math.floor(time[2] / 1000) + 1
local over = {}
local function text(number) return string.format('%.0f', number) end
local function fields(key)
  local names = redis.call('HKEYS', key)
  for first = 1, #names, 500 do
    local some = {}
    for index = first, math.min(first + 499, #names) do some[#some + 1] = names[index] end
    local times = redis.call('HPEXPIRETIME', key, 'FIELDS', #some, unpack(some))
    for index, at in ipairs(times) do
      if at > 0 then
        redis.call('HPEXPIREAT', key, text(math.max(at - by, soon)), 'FIELDS', 1, some[index])
        if at - by <= soon then over[#over + 1] = key end
      end
    end
  end
end
local cursor = '0'
repeat
  local page = redis.call('SCAN', cursor, 'COUNT', 1000)
  cursor = page[1]
  for _, key in ipairs(page[2]) do
    if hasFields and redis.call('TYPE', key).ok == 'hash' then fields(key) end
    local at = redis.call('PEXPIRETIME', key)
    if at > 0 then
      redis.call('PEXPIREAT', key, text(math.max(at - by, soon)))
      if at - by <= soon then over[#over + 1] = key end
    end
  end
until cursor == '0'
return over
`;

/** @returns the keys whose life is over at the next millisecond. */
export async function shortenLives(ask: Ask, byMs: number): Promise<readonly ByteString[]> {
  const [known] = await ask([['COMMAND', 'INFO', 'HPEXPIRETIME']]);
  const hasFields = Array.isArray(known) && Array.isArray(known[0]);
  const [over] = await ask([['EVAL', SHORTEN, '0', String(byMs), hasFields ? '1' : '0']]);
  return over as ByteString[];
}
