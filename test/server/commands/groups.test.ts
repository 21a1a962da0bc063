/** The names by which the table finds a group that is not loaded yet. */
import { expect, it } from 'vitest';
import { COMMAND_GROUPS } from '../../../src/server/commands/groups.js';
import { CommandTable } from '../../../src/server/commands/table.js';

it('each command group declares exactly the commands in its name list, and no command is in two groups', () => {
  for (const { names, load } of COMMAND_GROUPS)
    expect(
      load()
        .map(({ name }) => name.toLowerCase())
        .sort(),
    ).toEqual(names.split(' ').sort());
  const all = COMMAND_GROUPS.flatMap(({ names }) => names.split(' '));
  expect(new Set(all).size).toBe(all.length);
});

it('a group is loaded when one of its commands is asked for', () => {
  const loaded: string[] = [];
  const groups = COMMAND_GROUPS.map(({ names, load }) => ({
    names,
    load: () => {
      loaded.push(names.split(' ')[0] ?? '');
      return load();
    },
  }));
  const table = new CommandTable('7.2', groups);
  expect(table.get('no-such-command')).toBeUndefined();
  expect(loaded).toEqual([]);
  expect(table.get('SET')?.fullName).toBe('set');
  expect(table.get('get')?.fullName).toBe('get');
  expect(loaded).toEqual(['append']);
  // This command belongs to a later release.
  expect(table.get('delifeq')).toBeUndefined();
  expect(table.commands.size).toBeGreaterThan(200);
  expect(table.commands.has('delifeq')).toBe(false);
  expect(new Set(loaded).size).toBe(loaded.length);
});
