import { historyGroup } from "@revoada/workload/internal/objects";
import { mapAt } from "../api/object.ts";
import type { AdmissionPlugin } from "./admission.ts";

/** Records who asks for a rollback. Policies often exempt the cluster's own accounts, and must not exempt a user along with them. */
export function historyRequestRule(): AdmissionPlugin {
  return {
    mutate({ target: { kind, user }, operation, object }) {
      if (kind.group !== historyGroup || kind.kind !== "HistoryRequest" || operation !== "CREATE") return;
      const { name, groups, uid, extra } = user;
      mapAt(object, "spec")["user"] = { name, groups: [...groups], ...(uid && { uid }), ...(extra && { extra }) };
    },
  };
}
