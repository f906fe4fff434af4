/** Who asks, as the API shows it. */
export interface User {
  readonly name: string;
  readonly uid?: string;
  readonly groups: readonly string[];
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

/** The group of everybody who showed a certificate or a token. */
export const authenticatedGroup = "system:authenticated";
export const unauthenticatedGroup = "system:unauthenticated";
export const mastersGroup = "system:masters";

/** Who shows neither a certificate nor a token. The standard roles let them see health and version. */
export const anonymous: User = { name: "system:anonymous", groups: [unauthenticatedGroup] };

/** The API server itself, when it calls agents. */
export const apiServerUser: User = { name: "system:apiserver", groups: [mastersGroup] };

/** The common name of the certificate whose identity headers extension servers trust. */
export const frontProxyName = "system:front-proxy";

const accountPrefix = "system:serviceaccount:";

/** The user that programs of a service account are. */
export function serviceAccountUser(namespace: string, name: string, uid?: string): User {
  return {
    name: `${accountPrefix}${namespace}:${name}`,
    ...(uid === undefined ? {} : { uid }),
    groups: ["system:serviceaccounts", `system:serviceaccounts:${namespace}`, authenticatedGroup],
  };
}

/** The service account that a user's name stands for. */
export function serviceAccountOf(user: string): { readonly namespace: string; readonly name: string } | undefined {
  if (!user.startsWith(accountPrefix)) return undefined;
  const [namespace, name, ...rest] = user.slice(accountPrefix.length).split(":");
  return namespace === undefined || name === undefined || rest.length > 0 ? undefined : { namespace, name };
}
