import { StatusError } from "../core/status.ts";
import type { Method } from "./method.ts";

const users = "use revoada credential create, list and revoke";
const roles = "rights are groups of a credential: revoada credential create --group etcd:readwrite:PREFIX";
const toggle = "use the face's setting auth";

const advice: readonly (readonly [name: string, path: string, instead: string])[] = [
  ["Cluster/MemberAdd", "cluster/member/add", "use revoada token create, and join a node with --face etcd"],
  ["Cluster/MemberRemove", "cluster/member/remove", "use revoada node remove"],
  ["Cluster/MemberUpdate", "cluster/member/update", "restart the node with its new address"],
  ["Cluster/MemberPromote", "cluster/member/promote", "the cluster chooses its voters; see revoada formation explain"],
  ["Maintenance/Snapshot", "maintenance/snapshot", "use revoada snapshot save"],
  ["Maintenance/MoveLeader", "maintenance/transfer-leadership", "a node hands over its leadership when it is stopped"],
  ["Maintenance/Downgrade", "maintenance/downgrade", "the version is that of the installed revoada"],
  ["Auth/AuthEnable", "auth/enable", toggle],
  ["Auth/AuthDisable", "auth/disable", toggle],
  ["Auth/UserAdd", "auth/user/add", users],
  ["Auth/UserGet", "auth/user/get", users],
  ["Auth/UserList", "auth/user/list", users],
  ["Auth/UserDelete", "auth/user/delete", users],
  ["Auth/UserChangePassword", "auth/user/changepw", users],
  ["Auth/UserGrantRole", "auth/user/grant", roles],
  ["Auth/UserRevokeRole", "auth/user/revoke", roles],
  ["Auth/RoleAdd", "auth/role/add", roles],
  ["Auth/RoleGet", "auth/role/get", roles],
  ["Auth/RoleList", "auth/role/list", roles],
  ["Auth/RoleDelete", "auth/role/delete", roles],
  ["Auth/RoleGrantPermission", "auth/role/grant", roles],
  ["Auth/RoleRevokePermission", "auth/role/revoke", roles],
];

/** The methods whose work the cluster does in its own way. Each says what to use instead. */
export const notOfferedMethods: readonly Method[] = advice.map(([name, path, instead]) => ({
  name: `etcdserverpb.${name}`,
  paths: [path],
  types: ["Empty", "Empty"],
  unary() {
    throw new StatusError("Unimplemented", `revoada: ${name} is not offered; ${instead}`);
  },
}));
