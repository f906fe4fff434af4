/** Who sent a request. */
export interface User {
  readonly name: string;
  readonly uid?: string;
  readonly groups: readonly string[];
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

/** The group of all authenticated users. */
export const authenticatedGroup = "system:authenticated";
/** The group of requests without credentials. */
export const unauthenticatedGroup = "system:unauthenticated";
/** The group that may do everything, whatever the roles say. */
export const mastersGroup = "system:masters";

/** The user of requests without credentials. The standard roles allow it health and version only. */
export const anonymous: User = { name: "system:anonymous", groups: [unauthenticatedGroup] };

const accountPrefix = "system:serviceaccount:";

/** The user that a service account authenticates as. */
export function serviceAccountUser(namespace: string, name: string, uid?: string): User {
  return {
    name: `${accountPrefix}${namespace}:${name}`,
    ...(uid === undefined ? {} : { uid }),
    groups: ["system:serviceaccounts", `system:serviceaccounts:${namespace}`, authenticatedGroup],
  };
}

/** Parses a service account's user name. */
export function serviceAccountOf(user: string): { readonly namespace: string; readonly name: string } | undefined {
  if (!user.startsWith(accountPrefix)) return undefined;
  const [namespace, name, ...rest] = user.slice(accountPrefix.length).split(":");
  return namespace === undefined || name === undefined || rest.length > 0 ? undefined : { namespace, name };
}
