import type { AuditLog } from "@revoada/audit";
import type { AuditQuery, AuditRecord, AuditStatus } from "@revoada/audit/internal";
import type { Protocol } from "@revoada/fabric";
import type { CoreContext } from "../service.ts";

/** A search of several nodes' audit logs. */
export interface AuditSearch extends AuditQuery {
  /** Names or ids. Default: all members. */
  readonly nodes?: readonly string[] | undefined;
}

/** The result of an {@link AuditSearch}. */
export interface AuditReport {
  /** In the order of the nodes' clocks. */
  readonly records: readonly (AuditRecord & { readonly node: string })[];
  /** Each node that was asked. `missing` says why its records are not included. */
  readonly nodes: readonly (Partial<AuditStatus> & {
    readonly name: string;
    readonly id: string;
    readonly missing?: string;
  })[];
}

export interface AuditNode extends Pick<CoreContext, "nodes" | "transport" | "clock" | "signal"> {
  readonly log: AuditLog | undefined;
}

/** JSON messages: a query, answered by any number of `{records}` and then `{status}` or `{missing}`. */
export const auditProtocol: Protocol = { name: "/revoada/audit/1", channel: "bulk" };
