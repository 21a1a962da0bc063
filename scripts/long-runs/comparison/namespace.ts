/** A network namespace for stories, in which nftables drops packets. Nothing here touches the network of the machine. */
import { execFileSync, spawnSync } from 'node:child_process';
import { networkInterfaces } from 'node:os';

/** Runs a command in new user, network and PID namespaces. The PID namespace ends the command's servers when it exits. */
export const IN_NAMESPACE = [
  'unshare',
  '--map-root-user',
  '--net',
  '--pid',
  '--fork',
  '--kill-child',
] as const;

/** For users other than root, Debian leaves nft and ip off the PATH. */
const ENVIRONMENT = { ...process.env, PATH: `${process.env['PATH']}:/usr/sbin:/sbin` };

/** Why packets cannot be dropped on this machine; null if they can. */
export function namespaceProblem(): string | null {
  const [unshare, ...flags] = IN_NAMESPACE;
  const probe = 'ip link set lo up && nft add table ip probe';
  const { status, stderr, error } = spawnSync(unshare, [...flags, 'sh', '-c', probe], {
    encoding: 'utf8',
    env: ENVIRONMENT,
  });
  return status === 0 ? null : (error?.message ?? stderr.trim());
}

/** Two sets of addresses between which no packet passes. */
type Cut = readonly [readonly string[], readonly string[]];

export class Firewall {
  readonly #cuts = new Set<Cut>();

  /** Brings the loopback interface up. @throws unless this process is in a new namespace, where no interface is up yet. */
  constructor() {
    if (Object.keys(networkInterfaces()).length > 0)
      throw new Error('packets are dropped only in a new network namespace');
    execFileSync('ip', ['link', 'set', 'lo', 'up'], { env: ENVIRONMENT });
  }

  /** @returns a function that lets the packets pass again. */
  cut(...cut: Cut): () => void {
    this.#cuts.add(cut);
    this.#apply();
    return () => {
      this.#cuts.delete(cut);
      this.#apply();
    };
  }

  healAll(): void {
    this.#cuts.clear();
    this.#apply();
  }

  /** The rules are on the receiving side: a sender notices a packet that its own rules drop. */
  #apply(): void {
    const rule = (from: readonly string[], to: readonly string[]): string =>
      `add rule ip story input ip saddr { ${from.join(', ')} } ip daddr { ${to.join(', ')} } drop`;
    const lines = [
      'add table ip story',
      'add chain ip story input { type filter hook input priority 0; }',
      'flush chain ip story input',
      ...[...this.#cuts].flatMap(([here, there]) => [rule(here, there), rule(there, here)]),
    ];
    execFileSync('nft', [lines.join('; ')], { env: ENVIRONMENT });
  }
}
