import { defineRecord, type ServiceRecord } from "@revoada/service-kit";
import { flatFormat } from "@revoada/service-kit/internal";

/** The accepted risks by id, each with the reasons that its acceptance covers. */
export const acceptanceRecords: ServiceRecord<{ readonly reasons: readonly string[] }> = defineRecord({
  service: "risks",
  key: "accepted",
  format: flatFormat,
  schema: (v) => v.object({ reasons: v.array(v.string()) }),
});
