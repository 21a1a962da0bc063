/** The directives of a deployment: `config`, and those that the option `password` stands for. */
export function configWithPassword<Value>(options: {
  readonly config?: Readonly<Record<string, Value>> | undefined;
  readonly password?: string | undefined;
}): Record<string, Value | string> {
  const { config = {}, password } = options;
  if (!password) return { ...config };
  const hasReplicaLogin = Object.keys(config).some((name) => /^(master|primary)auth$/i.test(name));
  return { ...config, requirepass: password, ...(!hasReplicaLogin && { masterauth: password }) };
}
