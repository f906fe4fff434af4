import { microTime, projectLeaseRef } from "@revoada/workload/internal/objects";
import { mapAt, textAt } from "../api/object.ts";
import type { AdmissionPlugin } from "./admission.ts";

/** Gives the lease of a Compose project the cluster's time. Its expiry must not depend on the clocks of workstations. */
export function projectLeaseRule(nowMs: () => number): AdmissionPlugin {
  const { group, kind, name } = projectLeaseRef("");
  return {
    mutate({ target, object, previous }) {
      if (target.kind.kind !== kind || target.kind.group !== group || object.metadata.name !== name) return;
      const spec = mapAt(object, "spec");
      const now = microTime(nowMs());
      const isRenewal = previous !== undefined && textAt(previous, "spec", "holderIdentity") === spec["holderIdentity"];
      spec["acquireTime"] = (isRenewal && textAt(previous, "spec", "acquireTime")) || now;
      spec["renewTime"] = now;
    },
  };
}
