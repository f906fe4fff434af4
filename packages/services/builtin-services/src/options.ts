import { InvalidValueError } from "@revoada/fabric";
import type { NodeOptions as HostOptions } from "@revoada/host";
import { retentionDefaults } from "@revoada/host/internal/client";
import { coreOptionNames } from "@revoada/host/internal/service";
import { refuseUnknown } from "@revoada/utils";

/** What a node is made of, and how it comes to its cluster. */
export interface NodeOptions extends HostOptions {
  /** The snapshots that a voter keeps in its data directory. Default: five, 15 minutes apart. `keep: 0` saves none. */
  readonly snapshots?: { readonly keep?: number | undefined; readonly intervalMs?: number | undefined } | undefined;
  /** How long an Event is kept, and how many incidents, from 1 to 100. Give all nodes the same. Default: an hour, and 100. */
  readonly retention?: { readonly eventMs?: number | undefined; readonly incidents?: number | undefined } | undefined;
}

function checkRetention({ retention = {} }: NodeOptions): void {
  refuseUnknown("retention", retention, ["eventMs", "incidents"]);
  const { eventMs = 1000, incidents = 1 } = retention;
  if (!Number.isFinite(eventMs) || eventMs < 1000)
    throw new InvalidValueError("retention.eventMs", eventMs, "at least 1000");
  if (!Number.isInteger(incidents) || incidents < 1 || incidents > retentionDefaults.incidents)
    throw new InvalidValueError(
      "retention.incidents",
      incidents,
      `a whole number from 1 to ${retentionDefaults.incidents}`,
    );
}

function checkSnapshots({ snapshots = {} }: NodeOptions): void {
  refuseUnknown("snapshots", snapshots, ["keep", "intervalMs"]);
  const { keep = 0, intervalMs = 1000 } = snapshots;
  if (!Number.isInteger(keep) || keep < 0) throw new InvalidValueError("snapshots.keep", keep, "a whole number");
  if (!(intervalMs >= 1000)) throw new InvalidValueError("snapshots.intervalMs", intervalMs, "at least 1000");
}

/** Refuses unknown options, and checks those that the host does not read. Throws `FABRIC_INVALID_VALUE`. */
export function checkOptions(options: NodeOptions): void {
  refuseUnknown("node", options, [...coreOptionNames, "snapshots", "retention"]);
  checkSnapshots(options);
  checkRetention(options);
}
