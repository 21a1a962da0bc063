/**
 * The state that modules keep on one node, and how it is saved and restored for files, replicas and snapshots.
 */
import type { NodeContext } from '../../commands/context.js';
import { hasCommand } from '../../commands/known-module.js';
import type { DefinitionCommand, ModuleState, ModulesApi } from '../../commands/modules-api.js';
import type { ModuleDefinitions, RedisModule } from '../../commands/redis-module.js';
import type { CommandTable } from '../../commands/table.js';
import type { ByteStream, ByteStreamHandlers } from '../../replication/replication-host.js';
import type { NodeHost } from '../node-host.js';

type Owner = Omit<NodeContext, 'commands'> & { readonly commands: CommandTable };

export class NodeModules implements ModulesApi<NodeContext> {
  readonly #node: Owner;
  readonly #host: NodeHost;
  readonly #parts = new Map<object, ModuleState>();

  constructor(node: Owner, host: NodeHost) {
    this.#node = node;
    this.#host = host;
  }

  get hasState(): boolean {
    return this.#parts.size > 0;
  }

  part<Part extends ModuleState>(kind: new (node: NodeContext) => Part): Part {
    if (!this.#parts.has(kind)) this.#parts.set(kind, new kind(this.#node));
    return this.#parts.get(kind) as Part;
  }

  connect(ip: string, port: number, handlers: ByteStreamHandlers): ByteStream | null {
    return this.#host.connectStream(ip, port, handlers);
  }

  get definitions(): DefinitionCommand[] {
    return [...this.#parts.values()].flatMap((part) => part.definitions?.() ?? []);
  }

  /**
   * Commands that recreate the modules' state outside of keys, such as the search indexes of FT.CREATE, for
   * an AOF, a replica or the target of a slot migration.
   */
  restoreCommands(definitions: readonly DefinitionCommand[] = this.definitions): DefinitionCommand[] {
    return definitions.map((definition) => [this.#readerOf(definition)?.restoreCommand ?? '', ...definition]);
  }

  /**
   * Why this node cannot apply a module's definition, such as a search index of FT.CREATE; null if it can.
   */
  problemWith(definition: DefinitionCommand): string | null {
    const reader = this.#readerOf(definition);
    return reader === undefined
      ? `${definition[0]} needs a module that is not loaded; set the option modules`
      : reader.problemWith(this.#node, definition);
  }

  /** Recreates what a module keeps outside of keys, such as a search index. Call `problemWith` first. */
  restore(definition: DefinitionCommand): void {
    this.#readerOf(definition)?.restore(this.#node, definition);
  }

  stop(): void {
    for (const part of this.#parts.values()) part.stop?.();
  }

  #readerOf([name = '']: DefinitionCommand): ModuleDefinitions | undefined {
    const modules: readonly RedisModule[] = this.#node.commands.modules;
    return modules.find((module) => hasCommand(module, name))?.load().definitions;
  }
}
