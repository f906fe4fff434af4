import type { Backups } from "@revoada/backup";
import { backupsKey, type NodeBackups } from "@revoada/backup/internal/service";
import { InvalidValueError, isFabricError } from "@revoada/fabric";
import type { HostedNode as HostHandle } from "@revoada/host";
import { type CoreNode, overlay, type Rule } from "@revoada/host/internal/service";
import type { AddressOrder, AddressReport } from "@revoada/pod-host/internal/client";
import { auditFields } from "@revoada/utils";
import { addressesKey } from "./addresses.ts";
import type { NodeStatus } from "./status.ts";

/** A running node. */
export interface HostedNode extends CoreNode {
  status(): NodeStatus;
  /** The cluster's floating addresses. Needs no quorum. */
  addresses(): Promise<AddressReport>;
  /** Changes the cluster's pool of floating addresses, which nodes with `workloads({ addresses })` or a pod network hold. Rejects with `ADDRESS_INVALID`. */
  setAddresses(order: AddressOrder): Promise<AddressReport>;
  /** Creates, verifies and restores backups. Needs the service `backups()`. */
  backups(): Promise<Backups>;
}

const backupVerbs = [
  "configure",
  "unconfigure",
  "create",
  "list",
  "verify",
  "restore",
  "delete",
  "cancel",
] satisfies (keyof Backups)[];
const backupRules = Object.fromEntries(
  backupVerbs.map((verb): [string, Rule] => [
    verb,
    { verb: `backup.${verb}`, input: auditFields("id", "ids"), result: auditFields("id") },
  ]),
);

function backupsOf(node: HostHandle): NodeBackups {
  try {
    return node.service(backupsKey);
  } catch (error) {
    if (!isFabricError(error, "SERVICE_MISSING")) throw error;
    throw new InvalidValueError("services", undefined, "backups() among them");
  }
}

/** Adds the members for addresses and backups. The node's `status` has the fields of the features already. */
export function withFeatures(node: HostHandle): HostedNode {
  const addresses = node.audited(node.service(addressesKey), { set: { verb: "address.set" } });
  return overlay(node as CoreNode as HostedNode, {
    addresses: () => addresses.list(),
    setAddresses: (order) => addresses.set(order),
    backups: async () => node.audited<Backups>(await backupsOf(node).open(), backupRules),
  });
}
