/** The arguments of the connection commands, for COMMAND DOCS; the notation is that of notation.ts. */
export const connectionArguments: Readonly<Record<string, string>> = {
  auth: 'username?@6.0.0 password',
  'client|caching': 'mode(!YES | !NO)',
  'client|kill':
    'filter(old-format/"ip:port"~2.8.12 | new-format(ID>client-id:int?@2.8.12 | TYPE>client-type(!NORMAL | !MASTER@3.2.0 | !SLAVE | !REPLICA@5.0.0 | !PUBSUB)?@2.8.12 | USER>username? | ADDR>addr/"ip:port"? | LADDR>laddr/"ip:port"?@6.2.0 | SKIPME>skipme(!YES | !NO)?)*)',
  'client|kill 7.0':
    'filter("ip:port"~2.8.12 | new-format(ID>client-id:int?@2.8.12 | TYPE>normal_master_slave_pubsub(!NORMAL | !MASTER@3.2.0 | !SLAVE | !REPLICA@5.0.0 | !PUBSUB)?@2.8.12 | USER>username? | ADDR>"ip:port"? | LADDR>"ip:port"?@6.2.0 | SKIPME>"yes/no"?)*)',
  'client|list': 'TYPE>client-type(!NORMAL | !MASTER | !REPLICA | !PUBSUB)?@5.0.0 ID>client-id:int?*@6.2.0',
  'client|list 7.0':
    'TYPE>normal_master_replica_pubsub(!NORMAL | !MASTER | !REPLICA | !PUBSUB)?@5.0.0 ID>id(client-id:int*)?@6.2.0',
  'client|no-evict': 'enabled(!ON | !OFF)',
  'client|no-touch': 'enabled(!ON | !OFF)',
  'client|pause': 'timeout:int mode(!WRITE | !ALL)?@6.2.0',
  'client|reply': 'action(!ON | !OFF | !SKIP)',
  'client|reply 7.0': 'on_off_skip(!ON | !OFF | !SKIP)',
  'client|setinfo': 'attr(LIB-NAME>libname | LIB-VER>libver)',
  'client|setname': 'connection-name',
  'client|tracking':
    'status(!ON | !OFF) REDIRECT>client-id:int? PREFIX>prefix?+ !BCAST? !OPTIN? !OPTOUT? !NOLOOP?',
  'client|unblock': 'client-id:int unblock-type(!TIMEOUT | !ERROR)?',
  'client|unblock 7.0': 'client-id:int timeout_error(!TIMEOUT | !ERROR)?',
  echo: 'message',
  hello: 'arguments(protover:int AUTH>auth(username password)? SETNAME>clientname?)?',
  'hello 7.0': 'arguments(protover:int AUTH>username_password(username password)? SETNAME>clientname?)?',
  ping: 'message?',
  select: 'index:int',
  'client|capa': 'capability*',
  'client|import-source': 'enabled(!ON | !OFF)',
  'client|kill 7.4':
    'filter(old-format/"ip:port"~2.8.12 | new-format(ID>client-id:int?@2.8.12 | TYPE>client-type(!NORMAL | !MASTER@3.2.0 | !SLAVE | !REPLICA@5.0.0 | !PUBSUB)?@2.8.12 | USER>username? | ADDR>addr/"ip:port"? | LADDR>laddr/"ip:port"?@6.2.0 | SKIPME>skipme(!YES | !NO)? | MAXAGE>maxage:int?@redis-7.4.0)*)',
  'client|kill valkey-8.0':
    'filter(old-format/"ip:port"~2.8.12 | new-format(ID>client-id:int?@2.8.12 | TYPE>client-type(!NORMAL | !MASTER@3.2.0 | !PRIMARY@valkey-8.0.0 | !SLAVE | !REPLICA@5.0.0 | !PUBSUB)?@2.8.12 | USER>username? | ADDR>addr/"ip:port"? | LADDR>laddr/"ip:port"?@6.2.0 | SKIPME>skipme(!YES | !NO)? | MAXAGE>maxage:int?@valkey-8.0.0)*)',
  'client|kill valkey-8.1':
    'filter(old-format/"ip:port"~2.8.12 | new-format(ID>client-id:int?*@2.8.12 | TYPE>client-type(!NORMAL | !MASTER@3.2.0 | !PRIMARY@valkey-8.0.0 | !SLAVE | !REPLICA@5.0.0 | !PUBSUB)?@2.8.12 | USER>username? | ADDR>addr/"ip:port"? | LADDR>laddr/"ip:port"?@6.2.0 | SKIPME>skipme(!YES | !NO)? | MAXAGE>maxage:int?@valkey-8.0.0 | NAME>name?@valkey-9.0.0 | IDLE>idle:int?@valkey-9.0.0 | FLAGS>flags?@valkey-9.0.0 | LIB-NAME>lib-name?@valkey-9.0.0 | LIB-VER>lib-ver?@valkey-9.0.0 | DB>db:int?@valkey-9.0.0 | CAPA>capa?@valkey-9.0.0 | IP>ip?@valkey-9.0.0 | NOT-TYPE>not-client-type(!NORMAL | !MASTER | !PRIMARY | !SLAVE | !REPLICA | !PUBSUB)?@valkey-9.0.0 | NOT-ID>not-client-id:int?*@valkey-9.0.0 | NOT-USER>not-username?@valkey-9.0.0 | NOT-ADDR>not-addr/"ip:port"?@valkey-9.0.0 | NOT-LADDR>not-laddr/"ip:port"?@valkey-9.0.0 | NOT-NAME>not-name?@valkey-9.0.0 | NOT-FLAGS>not-flags?@valkey-9.0.0 | NOT-LIB-NAME>not-lib-name?@valkey-9.0.0 | NOT-LIB-VER>not-lib-ver?@valkey-9.0.0 | NOT-DB>not-db:int?@valkey-9.0.0 | NOT-CAPA>not-capa?@valkey-9.0.0 | NOT-IP>not-ip?@valkey-9.0.0)*)',
  'client|list valkey-8.1':
    'TYPE>client-type(!NORMAL | !MASTER | !REPLICA | !PUBSUB)?@5.0.0 ID>client-id:int?*@6.2.0 USER>username?@valkey-8.1.0 ADDR>addr/"ip:port"?@valkey-8.1.0 LADDR>laddr/"ip:port"?@valkey-8.1.0 SKIPME>skipme(!YES | !NO)?@valkey-8.1.0 MAXAGE>maxage:int?@valkey-8.1.0 NAME>name?@valkey-9.0.0 IDLE>idle:int?@valkey-9.0.0 FLAGS>flags?@valkey-9.0.0 LIB-NAME>lib-name?@valkey-9.0.0 LIB-VER>lib-ver?@valkey-9.0.0 DB>db:int?@valkey-9.0.0 CAPA>capa?@valkey-9.0.0 IP>ip?@valkey-9.0.0 NOT-TYPE>not-client-type(!NORMAL | !MASTER | !REPLICA | !PUBSUB)?@valkey-9.0.0 NOT-ID>not-client-id:int?*@valkey-9.0.0 NOT-USER>not-username?@valkey-9.0.0 NOT-ADDR>not-addr/"ip:port"?@valkey-9.0.0 NOT-LADDR>not-laddr/"ip:port"?@valkey-9.0.0 NOT-NAME>not-name?@valkey-9.0.0 NOT-FLAGS>not-flags?@valkey-9.0.0 NOT-LIB-NAME>not-lib-name?@valkey-9.0.0 NOT-LIB-VER>not-lib-ver?@valkey-9.0.0 NOT-DB>not-db:int?@valkey-9.0.0 NOT-CAPA>not-capa?@valkey-9.0.0 NOT-IP>not-ip?@valkey-9.0.0',
};
