/** The methods behind `revoada volume`, for the daemon and the command line. `@revoada/standby` has those of standby volumes. */
import { type Command, defineCommand, defineStreamCommand, type StreamCommand } from "@revoada/service-kit";
import { textField } from "@revoada/service-kit/internal";
import { auditedName, auditFields, fieldOf, joinWords } from "@revoada/utils";
import type { FileOrder } from "./backup-access.ts";
import type { ClaimName } from "./context.ts";
import { claimField, fileActions, maxPathLength, maxTextLength } from "./fields.ts";
import type { MoveProgress, VolumeLine } from "./reports.ts";

interface MoveOrder {
  readonly claim: ClaimName;
  /** The name of a node, or the start of its id. */
  readonly to: string;
}

interface PointFilesOrder extends FileOrder {
  readonly claim: ClaimName;
  readonly point: number;
}

export const volumeList: Command<void, { readonly volumes: readonly VolumeLine[] }> = defineCommand({
  name: "volume.list",
});

/** Lists the claims that have their data on the node that is asked. */
export const volumeOwn: Command<void, { readonly claims: readonly string[] }> = defineCommand({ name: "volume.own" });

export const volumeMove: StreamCommand<MoveOrder, MoveProgress> = defineStreamCommand({
  name: "volume.move",
  audit: {
    input: (order) => ({ resource: joinWords([auditedName(fieldOf(order, "claim")), fieldOf(order, "to")]) }),
  },
  input: (v) => v.strictObject({ claim: claimField(v), to: textField(v, maxTextLength) }),
});

/** Yields lists of files in JSON, or the parts of a tar archive. */
export const volumeFiles: StreamCommand<PointFilesOrder, { readonly bytes: Uint8Array }> = defineStreamCommand({
  name: "volume.files",
  audit: {
    input: (order) => ({
      resource: joinWords([
        auditedName(fieldOf(order, "claim")),
        auditFields("point", "action", "path")(order).resource,
      ]),
    }),
  },
  input: (v) =>
    v.strictObject({
      claim: claimField(v),
      point: v.number(),
      path: textField(v, maxPathLength),
      action: v.picklist(fileActions),
    }),
});
