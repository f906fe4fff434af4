/** The methods behind `revoada notify`, for the daemon and the command line. No error quotes a parameter, because a mistyped one may be a URL. */
import type { MethodAudit } from "@revoada/fabric";
import { type Command, defineCommand } from "@revoada/service-kit";
import { fieldOf, joinWords } from "@revoada/utils";
import type { TargetKind } from "./target.ts";

/** A line of `revoada notify list` or `test`. It holds no secret. */
export interface TargetLine {
  readonly name: string;
  readonly kind: TargetKind;
  /** The server's domain, and the recipient of mail. Absent if the target cannot be decrypted. */
  readonly destination?: string | undefined;
  /** How many messages await delivery. */
  readonly queued: number;
  readonly error?: string | undefined;
}

/** What `revoada notify add` was given. */
export interface TargetOrder {
  readonly kind: string;
  readonly url: string;
  readonly name?: string | null | undefined;
  readonly from?: string | null | undefined;
  readonly to?: string | readonly string[] | null | undefined;
}

interface Named {
  readonly name: string;
}

const audit: MethodAudit = {
  result: (result) => ({ resource: joinWords([result].flat().map((one) => fieldOf(one, "name"))) }),
};
const common = { audit, hidesValues: true, restricted: "refuse", action: "manage notifications" } as const;

export const addTarget: Command<TargetOrder, Named> = defineCommand<TargetOrder, Named>({
  ...common,
  name: "notify.add",
  input: (v) =>
    v.strictObject({
      kind: v.string(),
      url: v.string(),
      name: v.nullish(v.string()),
      from: v.nullish(v.string()),
      to: v.nullish(v.union([v.string(), v.array(v.string())])),
    }),
});

export const listTargets: Command<void, readonly TargetLine[]> = defineCommand({ ...common, name: "notify.list" });

export const removeTarget: Command<Named, Named> = defineCommand({
  ...common,
  name: "notify.remove",
  input: (v) => v.object({ name: v.string() }),
});

/** Without a name, it tests all targets. */
export const testTargets: Command<{ readonly name?: string | null | undefined }, readonly TargetLine[]> = defineCommand(
  {
    ...common,
    name: "notify.test",
    input: (v) => v.object({ name: v.nullish(v.string()) }),
  },
);
