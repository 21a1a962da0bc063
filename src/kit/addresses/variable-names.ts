/** What the name of an environment variable says about its value. */

/** `location` may be a URL, a host, `host:port` or a list. `other` may still hold `host:port`. */
export type Role = 'host' | 'location' | 'port' | 'username' | 'password' | 'other';

export interface VariableRole {
  readonly role: Role;
  /** The other words of the name, which a host shares with its port and a password with its user. */
  readonly group: string;
  readonly isOfSentinel: boolean;
}

const PRODUCT = /REDIS(?!TRI[BC])|VALKEY/;
/** At the end of a name, these words say that the value is no address. */
const NO_ADDRESS = /^(IMAGE|VERSION|TAG|PREFIX|TOKEN|SECRET)$/;
/** Hosted services and redis.conf give these names to a password. */
const SECRET = /(TOKEN|SECRET|KEY|PASSPHRASE|CREDENTIALS?|(REQUIRE|AUTH)PASS|MASTERAUTH)$/i;
/** At the end of a name such as REDIS_PASSWORD_FILE, these words say that the value is not the password itself. */
const ABOUT_PASSWORD = /(FILE|PATH|ENABLED?|DISABLED?|REQUIRED|TYPE|MODE|METHOD|TTL|TIMEOUT)$/;
/** Behind the product and before the role, these words name a program that speaks HTTP. */
const OF_HTTP = /(REDIS|VALKEY)(HTTPS?|REST|G?UI|WEB|DASHBOARD|INSIGHT|COMMANDER|EXPORTER)$/;
/** A word that ends a name may be joined to the one before it, as in REDIS_CACHEHOST. */
const ROLES: readonly (readonly [Role, RegExp, ending?: RegExp])[] = [
  ['password', /^(PASSWORD|PASSWD|PASS|PWD|PW|AUTH)$/, /PASSWORD$/],
  ['username', /^(USERNAME|USER)$/, /USER(NAME)?$/],
  ['port', /^PORTS?$/, /(?<!TRANS|SUP|RE|EX|IM)PORT$/],
  ['host', /^(HOSTS?|HOSTNAMES?|IP)$/, /HOST(NAME)?$/],
  [
    'location',
    /^(UR[LI]S?|ADDRS?|ADDRESS(ES)?|SERVERS?|ENDPOINTS?|NODES?|SEEDS?|SENTINELS?|CLUSTER|DSN|CONN|CONNECTION|SOCKET|SOCK|PATH)$/,
  ],
];

/** Another program gets such a variable unchanged. In Node.js its address is redirected unless an HTTP client connects. */
export function isOfHttp({ group }: VariableRole): boolean {
  return OF_HTTP.test(group);
}

export function isPassword(name: string, role: Role): boolean {
  return role === 'password' && !ABOUT_PASSWORD.test(name.toUpperCase());
}

/** Such a variable may hold a password, but also the name of a key. So its value is accepted, and never required. */
export function mayBePassword(name: string): boolean {
  return SECRET.test(name) && PRODUCT.test(name.toUpperCase());
}

/** The package reads these itself. */
export function isOwnVariable(name: string): boolean {
  return name.toUpperCase().startsWith('REDIS_TEST_CLUSTER_');
}

/** @returns undefined unless the name has REDIS or VALKEY, in any case. */
export function meaningOf(name: string): VariableRole | undefined {
  if (!PRODUCT.test(name.toUpperCase()) || isOwnVariable(name)) return undefined;
  const words = name
    .replace(/([a-z])([A-Z])/g, '$1_$2')
    .toUpperCase()
    .replace(/REDIS(CLI)?|VALKEY(CLI)?|\d+/g, '_$&_')
    .split(/[^A-Z\d]+/)
    .filter((word) => word !== '');
  const product = words.findIndex((word) => PRODUCT.test(word));
  if (NO_ADDRESS.test(words.at(-1) as string)) return undefined;
  const isOfSentinel = /SENTINEL(?!.*(MASTER|PRIMARY))/.test(words.join());
  const last = words.length - 1;
  // The word nearest to the end decides, so that USER_REDIS_HOST is a host. A location yields to the others, as in REDIS_PORT_NODE_1.
  for (const roles of [ROLES.slice(0, -1), ROLES.slice(-1)])
    for (let index = last; index >= 0; index--)
      for (const [role, whole, ending] of roles) {
        const word = words[index] as string;
        const pattern = whole.test(word) ? whole : index === last && ending?.test(word) ? ending : undefined;
        // In AUTH_REDIS_URL and USER_REDIS_URL, the first word names a service.
        if (pattern === undefined || (index < product && product < last)) continue;
        return { role, group: words.with(index, word.replace(pattern, '')).join(''), isOfSentinel };
      }
  return { role: product === last ? 'location' : 'other', group: words.join(''), isOfSentinel };
}
