import type { RequestedUser, RunUser } from "@revoada/fabric";

/** An inclusive range of user or group ids. */
export interface IdRange {
  readonly from: number;
  readonly to: number;
}

/** The users that programs may run as. */
export interface UserPolicy {
  /** The user and group of programs that ask for none. Unless a runtime is given one, each namespace has its own. */
  readonly defaultUser: RunUser;
  /** User and group ids that programs may ask for. */
  readonly allowedIds: readonly IdRange[];
  /**
   * Lets programs run as the user of the node, and makes it their default. That user can read the key of the node, its control socket and every Secret: only for
   * demonstrations and tests.
   */
  readonly allowNodeUser: boolean;
}

/** Allows ids from 1000 up: lower ones belong to system services. */
export const defaultUserPolicy: UserPolicy = {
  defaultUser: { uid: 65_534, gid: 65_534, groups: [] },
  allowedIds: [{ from: 1_000, to: 4_294_967_294 }],
  allowNodeUser: false,
};

/** Applies the policy. An undefined `user` means the daemon's own. */
export function resolveUser(
  wanted: RequestedUser = {},
  node: { readonly uid: number; readonly gid: number },
  policy: UserPolicy,
): { readonly user: RunUser | undefined } | { readonly refused: string } {
  const { allowNodeUser, allowedIds, defaultUser } = policy;
  const { uid, gid, groups = [] } = wanted;
  const isNodeUser = (uid ?? node.uid) === node.uid && (gid ?? node.gid) === node.gid && groups.length === 0;
  if (allowNodeUser && isNodeUser) return { user: undefined };
  if (node.uid !== 0)
    return {
      refused: `this node runs as user ${node.uid} and cannot change it: start it as root, or allow its own user`,
    };
  const fallback = allowNodeUser ? { ...node, groups: [] } : defaultUser;
  const user = {
    uid: uid ?? fallback.uid,
    gid: gid ?? fallback.gid,
    groups: groups.length > 0 ? groups : fallback.groups,
  };
  if (user.uid === node.uid && !allowNodeUser)
    return { refused: `user ${user.uid} is the user of the node, who can read its key and every Secret` };
  // A program that may run as root could switch to any id by itself.
  const isAllowed = (id: number): boolean => allowNodeUser || allowedIds.some(({ from, to }) => id >= from && id <= to);
  const refused = [user.uid, user.gid, ...user.groups].find((id) => !isAllowed(id));
  return refused === undefined
    ? { user }
    : { refused: `programs may not run under the user or group id ${refused} on this node` };
}
