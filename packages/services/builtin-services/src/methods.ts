/** The control methods of the built-in services, for the daemon and its clients. Every command loads this module, so it imports little but types. */
import { type Incident, type NodeId, parseNodeId } from "@revoada/fabric";
import { defineStatus } from "@revoada/host/internal/methods";
import { type Command, defineCommand } from "@revoada/service-kit/internal/command";
import type { DiskUsage, Removable } from "./disk-usage/reports.ts";
import type { LastBackups, LostVolume, RemovalPlan, RemovalTarget } from "./removal/reports.ts";
import type { NodeStatus } from "./status.ts";

export const status: Command<void, NodeStatus> = defineStatus();

/** The newest first. */
export const listIncidents: Command<void, readonly Incident[]> = defineCommand({ name: "incident.list" });

/** Takes the id of an incident, and answers null if there is none. */
export const incidentEvidence: Command<string, Uint8Array | null> = defineCommand({
  name: "incident.evidence",
  inputName: "incident",
  input: (v) => v.string(),
});

const diskRights = { restricted: "refuse", action: "see what takes the room of the disks" } as const;

export const diskUsage: Command<void, DiskUsage> = defineCommand({ name: "df.report", ...diskRights });

/** The pools that restores have replaced, or that no volume uses. It is a part of `volume ls`, which has an audit record of its own. */
export const formerPools: Command<void, readonly Removable[]> = defineCommand({
  name: "df.formerPools",
  audit: { skips: () => true },
  ...diskRights,
});

/** What the last restore of a snapshot has changed. */
export const snapshotNotes: Command<void, readonly string[]> = defineCommand({ name: "snapshot.notes" });

export const lastBackups: Command<void, LastBackups> = defineCommand({
  name: "removal.lastBackups",
  audit: { skips: () => true },
});

/** Names the volumes that the cluster loses if this node leaves. */
export const planLeave: Command<void, { readonly volumes: readonly LostVolume[] }> = defineCommand({
  name: "node.planLeave",
});

/** Asks what the removal of a node costs. */
export interface RemovalQuestion {
  /** Its name, its id, or a prefix of that. */
  readonly node: string;
  /** True if the operator declares its machine gone. */
  readonly gone?: boolean | undefined;
}

// The handlers of the two below refuse a restricted node. `restricted: "refuse"` would also tell a removed master that it has a worker's token.

export const planRemoval: Command<RemovalQuestion, RemovalPlan> = defineCommand({
  name: "node.planRemoval",
  inputName: "node",
  input: (v) => v.strictObject({ node: v.string(), gone: v.optional(v.boolean()) }),
});

/** Orders the removal of a node whose machine is gone. */
export interface GoneOrder<Id extends string = NodeId> extends RemovalTarget {
  readonly id?: Id | undefined;
  readonly timeoutMs?: number | undefined;
}

export const removeGone: Command<GoneOrder<string>, void, GoneOrder> = defineCommand<
  GoneOrder<string>,
  void,
  GoneOrder
>({
  name: "node.removeGone",
  audit: ["name", "id"],
  inputName: "node",
  input: (v) =>
    v.pipe(
      v.strictObject({
        id: v.optional(
          v.pipe(
            v.unknown(),
            v.transform((given) => parseNodeId(given, "node.id")),
          ),
        ),
        name: v.optional(v.string()),
        timeoutMs: v.optional(v.pipe(v.number(), v.safeInteger(), v.minValue(1), v.maxValue(600_000))),
      }),
      v.check(({ id, name }) => id !== undefined || name !== undefined, "expected an id or a name"),
    ),
});
