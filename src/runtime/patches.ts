/** Changes to targets of the catalogue that end together. */
import { syncBuiltinESMExports } from 'node:module';
import { isNodeJsInternal, lazyModulesOf, locatePatchTarget, type PatchTarget } from './catalogue.js';
import {
  addPatchHandler,
  addReplacement,
  type PatchHandler,
  reinstallWrapper,
  whenLoaded,
} from './registry.js';

export class Patches {
  readonly #undo: (() => void)[] = [];
  readonly #wrapped: { readonly target: PatchTarget; readonly owner: object; readonly name: string }[] = [];

  /** Runs `patch`, and updates the named exports that ES modules have imported from Node.js. So does undo(). */
  apply(patch: (patches: Patches) => void): this {
    this.onUndo(syncBuiltinESMExports);
    patch(this);
    syncBuiltinESMExports();
    return this;
  }

  /** @param root stands for the first name of the target. */
  intercept(target: PatchTarget, handler: PatchHandler, root?: object): void {
    this.whenReachable(target, () => {
      const { owner, names } = locatePatchTarget(target, root);
      for (const name of names) {
        this.onUndo(addPatchHandler(owner, name, handler));
        this.#wrapped.push({ target, owner, name });
      }
    });
  }

  /** Runs `patch` at once, or if the target's module is slow to load, when other code loads it before undo(). */
  whenReachable(target: PatchTarget, patch: () => void): void {
    const modules = lazyModulesOf(target);
    if (modules === undefined) patch();
    else this.onUndo(whenLoaded(modules, patch));
  }

  /** Wraps again where other code has put Node.js's own function back. @param bypassed a target whose wrapper is known to be missed. */
  renew(bypassed?: PatchTarget): void {
    for (const { target, owner, name } of this.#wrapped)
      reinstallWrapper(owner, name, (present) => target === bypassed || isNodeJsInternal(present));
  }

  /** Like intercept(), but a spy that the test has put there stays in place. */
  interceptUnlessSpied(target: PatchTarget, handler: PatchHandler): void {
    this.whenReachable(target, () => {
      const { owner, names } = locatePatchTarget(target);
      if (!names.some((name) => isSpy(Reflect.get(owner, name)))) this.intercept(target, handler);
    });
  }

  replace(target: PatchTarget, descriptor: PropertyDescriptor, root?: object): void {
    const { owner, names } = locatePatchTarget(target, root);
    for (const name of names) this.onUndo(addReplacement(owner, name, descriptor));
  }

  onUndo(undo: () => void): void {
    this.#undo.push(undo);
  }

  undo(): void {
    this.#wrapped.length = 0;
    for (const undo of this.#undo.splice(0).reverse()) undo();
  }
}

/** A mock of vitest, Jest, node:test or sinon, or a function that was assigned by hand, which gives it no name. */
export function isSpy(value: unknown): boolean {
  if (typeof value !== 'function') return false;
  return value.name === '' || ['mock', 'isSinonProxy'].some((mark) => Reflect.get(value, mark) !== undefined);
}

/** Gives what the calling code uses in place of a part of Node.js; undefined for code that is to get the original. */
export type ReplacementLookup<Part> = () => Part | undefined;

export type Substitute<Part> = (
  part: Part,
  args: unknown[],
  real: (...args: unknown[]) => unknown,
) => unknown;

export function substitutingHandler<Part>(
  source: ReplacementLookup<Part>,
  substitute: Substitute<Part>,
): PatchHandler {
  return (real, self, args) => {
    const part = source();
    return part === undefined ? real.apply(self, args) : substitute(part, args, real.bind(self));
  };
}
