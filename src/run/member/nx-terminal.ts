/**
 * Keeps our wrapper scripts for node and redis-cli first on the PATH of Nx tasks. In a terminal, Nx starts
 * tasks through a native addon and puts the folder of Node.js first. The real node, and any redis-cli in that
 * folder, would then be found before the wrappers.
 */
import type { Variables } from '../../interception/addresses/environment.js';
import { withWrappersFirst } from '../../interception/processes/wrappers.js';
import { LIBRARIES } from '../../runtime/libraries.js';
import type { Patches } from '../../runtime/patches.js';
import type { PatchHandler } from '../../runtime/registry.js';

const runCommand: PatchHandler = (real, self, [command, folder, variables, ...rest]) => {
  const given = variables as Variables | null | undefined;
  const wrapped =
    given?.['PATH'] === undefined ? given : { ...given, PATH: withWrappersFirst(given['PATH']) };
  return real.call(self, command, folder, wrapped, ...rest);
};

export function patchNxTerminal(patches: Patches): void {
  patches.intercept('process.dlopen', (real, self, args) => {
    const result = real.apply(self, args);
    const terminal = Object(args[0]).exports?.[LIBRARIES.nx.terminalClass]?.prototype;
    if (terminal?.runCommand !== undefined)
      patches.intercept('RustPseudoTerminal.runCommand', runCommand, terminal);
    return result;
  });
}
