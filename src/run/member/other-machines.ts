/** The rules by which the application of a drill stays on this machine. The launcher and each Node.js thread apply them. */

import { BlockList, isIP } from 'node:net';
import { isOfThisMachine } from '../../interception/routing/socket-options.js';
import { canonicalHost, mappedIpv4Of } from '../../kit/routing-rules/hosts.js';

/** Each entry is a canonical host name, an IP address, or a subnet such as 10.0.0.0/8. */
export interface MachineRules {
  readonly allowed: readonly string[];
  readonly blocked: readonly string[];
}

/** A connection of the application to another machine. */
export interface MachineContact {
  /** The name that the application has used, or else the IP address. */
  readonly host: string;
  readonly ip: string;
  readonly port: number;
  readonly pid: number;
  readonly program: string;
}

const DNS_PORTS = [53, 853];
/** Matches the name of a package manager that runs on Node.js, or of its script. */
const NODE_PACKAGE_MANAGER = /^(?:npm|npx|pnpm|pnpx|yarn|yarnpkg|corepack)(?:(?:-cli|-[\d.]+)?\.[cm]?js)?$/;
/**
 * Matches the start of another package manager's command line. Those that can run the application in their own process
 * count only with a subcommand that does not.
 */
const OTHER_PACKAGE_MANAGER =
  /^(?:pip[\d.]*|pipx|pipenv|poetry|pdm|uvx?|conda|mamba|micromamba|gem|composer(?:\.phar)?|go|cargo|rustup|git-remote-https?|(?:bundler?|bun|deno) (?:install|add|update)|dotnet (?:restore|build|run))(?: |$)/;
const INTERPRETER = /^(?:node|python|ruby|php)[\d.]*$/;

/** One spelling for each IP address. An IPv4 address is not in its IPv6 form, and an IPv6 address has no zone. */
export function plainIpOf(ip: string): string {
  const host = canonicalHost(ip.replace(/%.*/, ''));
  return mappedIpv4Of(host) ?? host;
}

/** Whether the rules apply to a connection to this address. They do not to a DNS lookup. */
export function isOtherMachine(ip: string, port: number): boolean {
  return !DNS_PORTS.includes(port) && !isOfThisMachine(ip);
}

export function isListed(
  list: readonly string[],
  { host, ip }: Pick<MachineContact, 'host' | 'ip'>,
): boolean {
  return list.some((entry) => {
    const [network = '', prefix] = entry.split('/');
    if (prefix === undefined) return entry === host || entry === ip;
    const subnet = new BlockList();
    subnet.addSubnet(network, Number(prefix), familyOf(network));
    return subnet.check(ip, familyOf(ip));
  });
}

export function isNodePackageManager(program: string): boolean {
  return NODE_PACKAGE_MANAGER.test(program);
}

/** @param words the command line of a process. */
export function isPackageManager(words: readonly string[]): boolean {
  const all = words
    .flatMap((word, index) => (word.startsWith('-') ? [] : index === 0 ? titleWordsOf(word) : word))
    .map((word) => word.replace(/.*\//, ''));
  const names = INTERPRETER.test(all[0] ?? '') ? all.slice(1) : all;
  return isNodePackageManager(names[0] ?? '') || OTHER_PACKAGE_MANAGER.test(names.join(' '));
}

/** A process can replace its command line with a title, such as "npm install". A path can have spaces too. */
function titleWordsOf(word: string): string[] {
  return word.startsWith('/') ? [word] : word.split(' ');
}

function familyOf(ip: string): 'ipv4' | 'ipv6' {
  return isIP(ip) === 6 ? 'ipv6' : 'ipv4';
}
