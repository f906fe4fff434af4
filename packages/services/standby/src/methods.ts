/** The methods behind the `revoada volume` commands of standby volumes, for the daemon and the command line. */
import type { MethodAudit } from "@revoada/fabric";
import { claimField, type ClaimName } from "@revoada/pod-host/internal/client";
import { type Command, defineCommand, defineStreamCommand, type StreamCommand } from "@revoada/service-kit";
import { textField } from "@revoada/service-kit/internal";
import { auditedName, fieldOf, joinWords } from "@revoada/utils";
import type { History, HistoryPoint, PastRollback } from "@revoada/workload/internal/objects";
import { amountField, volumeIdField } from "./fields.ts";

interface ClaimOrder {
  readonly claim: ClaimName;
}

/** What `revoada volume failover` was given. */
export interface FailoverOrder extends ClaimOrder {
  readonly acceptLoss?: boolean | undefined;
}

/** What `revoada volume convert` was given. */
export interface ConvertOrder extends ClaimOrder {
  readonly class: string;
  readonly takeOver?: boolean | undefined;
}

/** Names the set-aside writes of a claim, its history, or a pool by its id. */
export type DiscardOrder = (ClaimOrder & { readonly history?: boolean | undefined }) | { readonly pool: string };

/** What `revoada volume snapshot` was given. */
export interface SnapshotOrder extends ClaimOrder {
  readonly note?: string | undefined;
}

/** What `revoada volume rollback` has chosen. */
export interface RollbackRequest extends ClaimOrder {
  /** The number of a point. */
  readonly to: number;
  /** Repeating the id of the last rollback changes nothing. */
  readonly id: string;
  readonly dryRun?: boolean | undefined;
  readonly takeOver?: boolean | undefined;
}

const maxLabelLength = 200;

const audit: MethodAudit = {
  input(order) {
    const to = fieldOf(order, "to");
    const resource = joinWords([
      auditedName(fieldOf(order, "claim")),
      fieldOf(order, "class"),
      fieldOf(order, "pool"),
      typeof to === "number" ? `to point ${to}` : undefined,
      fieldOf(order, "history") === true ? "history" : undefined,
      fieldOf(order, "dryRun") === true ? "(dry run)" : undefined,
    ]);
    return { resource };
  },
};
const common = { audit, restricted: "refuse", action: "manage volumes" } as const;

/** Yields lines for the operator, as the next three do. Without `acceptLoss` it refuses, and says what a failover would lose. */
export const volumeFailover: StreamCommand<FailoverOrder, string> = defineStreamCommand<FailoverOrder, string>({
  ...common,
  name: "volume.failover",
  input: (v) => v.strictObject({ claim: claimField(v), acceptLoss: v.optional(v.boolean()) }),
});

export const volumeConvert: StreamCommand<ConvertOrder, string> = defineStreamCommand<ConvertOrder, string>({
  ...common,
  name: "volume.convert",
  input: (v) => v.strictObject({ claim: claimField(v), class: textField(v, 253), takeOver: v.optional(v.boolean()) }),
});

export const volumeDiscard: StreamCommand<DiscardOrder, string> = defineStreamCommand<DiscardOrder, string>({
  ...common,
  name: "volume.discard",
  // A union's error would not name the field.
  input: (v) =>
    v.lazy((order) =>
      fieldOf(order, "pool") === undefined
        ? v.strictObject({ claim: claimField(v), history: v.optional(v.boolean()) })
        : v.strictObject({ pool: volumeIdField(v) }),
    ),
});

export const volumeVerify: StreamCommand<ClaimOrder, string> = defineStreamCommand({
  ...common,
  name: "volume.verify",
  input: (v) => v.strictObject({ claim: claimField(v) }),
});

export const volumeHistory: Command<ClaimOrder, History> = defineCommand({
  ...common,
  name: "volume.history",
  input: (v) => v.strictObject({ claim: claimField(v) }),
});

export const volumeSnapshot: Command<SnapshotOrder, HistoryPoint> = defineCommand<SnapshotOrder, HistoryPoint>({
  ...common,
  name: "volume.snapshot",
  input: (v) => v.strictObject({ claim: claimField(v), note: v.optional(textField(v, maxLabelLength)) }),
});

/** Yields lines for the operator, and then the rollback. A dry run yields only the operation that it would end. */
export const volumeRollback: StreamCommand<RollbackRequest, string | PastRollback> = defineStreamCommand<
  RollbackRequest,
  string | PastRollback
>({
  ...common,
  name: "volume.rollback",
  input: (v) =>
    v.strictObject({
      claim: claimField(v),
      to: amountField(v),
      id: textField(v, maxLabelLength),
      dryRun: v.optional(v.boolean()),
      takeOver: v.optional(v.boolean()),
    }),
});
