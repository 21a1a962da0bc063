/** What the name of an environment variable says about its value. */

/**
 * The kind of value that a variable holds, judging by its name. A `location` is a URL, a host, `host:port` or
 * a list of them. A variable with the role `other` may still hold `host:port`.
 */
export type VariableKind = 'host' | 'location' | 'port' | 'username' | 'password' | 'other';

export interface VariableRole {
  readonly role: VariableKind;
  /**
   * The variable's name without the word for its role. It pairs a host with its port, and a password with its
   * user.
   */
  readonly group: string;
  readonly isOfSentinel: boolean;
}

const PRODUCT = /REDIS(?!TRI[BC])|VALKEY/;
/** Matches the last word of a variable name whose value is not an address, as in REDIS_IMAGE. */
const NO_ADDRESS = /^(IMAGE|VERSION|TAG|PREFIX|TOKEN|SECRET)$/;
/** Matches the endings of variable names that hosted services and redis.conf use for a password. */
const SECRET = /(TOKEN|SECRET|KEY|PASSPHRASE|CREDENTIALS?|(REQUIRE|AUTH)PASS|MASTERAUTH)$/i;
/** At the end of a name such as REDIS_PASSWORD_FILE, these words say that the value is not the password itself. */
const ABOUT_PASSWORD = /(FILE|PATH|ENABLED?|DISABLED?|REQUIRED|TYPE|MODE|METHOD|TTL|TIMEOUT)$/;
/**
 * Matches variable names that refer to an HTTP service, such as REDIS_UI_PORT, once the role word is removed.
 */
const OF_HTTP = /(REDIS|VALKEY)(HTTPS?|REST|G?UI|WEB|DASHBOARD|INSIGHT|COMMANDER|EXPORTER)$/;
/**
 * The words in a variable name that indicate each role. `ending` matches a last word that is joined to the
 * one before it, as in REDIS_CACHEHOST.
 */
const ROLES: readonly (readonly [VariableKind, RegExp, ending?: RegExp])[] = [
  ['password', /^(PASSWORD|PASSWD|PASS|PWD|PW|AUTH)$/, /PASSWORD$/],
  ['username', /^(USERNAME|USER)$/, /USER(NAME)?$/],
  ['port', /^PORTS?$/, /(?<!TRANS|SUP|RE|EX|IM)PORT$/],
  ['host', /^(HOSTS?|HOSTNAMES?|IP)$/, /HOST(NAME)?$/],
  [
    'location',
    /^(UR[LI]S?|ADDRS?|ADDRESS(ES)?|SERVERS?|ENDPOINTS?|NODES?|SEEDS?|SENTINELS?|CLUSTER|DSN|CONN|CONNECTION|SOCKET|SOCK|PATH)$/,
  ],
];

/**
 * Whether a variable refers to an HTTP service, as REDIS_UI_PORT does. Programs other than Node.js get it
 * unchanged. In Node.js, its address is redirected unless an HTTP client connects.
 */
export function isHttpVariable({ group }: VariableRole): boolean {
  return OF_HTTP.test(group);
}

export function isPassword(name: string, role: VariableKind): boolean {
  return role === 'password' && !ABOUT_PASSWORD.test(name.toUpperCase());
}

/**
 * Whether a variable has a name such as REDIS_KEY, which may hold a password or something else. The nodes
 * accept its value as a password, but never require it.
 */
export function mayBePassword(name: string): boolean {
  return SECRET.test(name) && PRODUCT.test(name.toUpperCase());
}

/** Whether a variable configures redis-test-cluster itself. */
export function isPackageVariable(name: string): boolean {
  return name.toUpperCase().startsWith('REDIS_TEST_CLUSTER_');
}

/**
 * Derives the role of a variable from its name. Returns undefined unless the name contains REDIS or VALKEY.
 */
export function variableRoleOf(name: string): VariableRole | undefined {
  if (!PRODUCT.test(name.toUpperCase()) || isPackageVariable(name)) return undefined;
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
  // The last word such as HOST, PORT or USER decides the role, so USER_REDIS_HOST is a host. Words such as
  // NODE have the lowest priority, so REDIS_PORT_NODE_1 is a port.
  for (const roles of [ROLES.slice(0, -1), ROLES.slice(-1)])
    for (let index = last; index >= 0; index--)
      for (const [role, whole, ending] of roles) {
        const word = words[index] as string;
        const pattern = whole.test(word) ? whole : index === last && ending?.test(word) ? ending : undefined;
        // A word before REDIS names a service and not a role, as in AUTH_REDIS_URL and USER_REDIS_URL.
        if (pattern === undefined || (index < product && product < last)) continue;
        return { role, group: words.with(index, word.replace(pattern, '')).join(''), isOfSentinel };
      }
  return { role: product === last ? 'location' : 'other', group: words.join(''), isOfSentinel };
}
