/** The methods behind `revoada reboot`, for the daemon and the command line. They are the only way to order a run or to set the window. */
import { type Command, defineCommand } from "@revoada/service-kit";
import { auditFields, fieldOf, joinWords } from "@revoada/utils";
import type { PlannedReboot } from "./plan.ts";
import type { RebootReport, RunReport } from "./report.ts";

interface RunOptions {
  readonly allowsDowntime?: boolean | null | undefined;
  /** For each step. */
  readonly timeoutMs?: number | undefined;
}

/** What `revoada reboot` was given. */
export interface RebootOrder extends RunOptions {
  readonly nodes?: readonly string[] | null | undefined;
  readonly all?: boolean | null | undefined;
  readonly dryRun?: boolean | null | undefined;
}

/** What `revoada reboot window` was given. */
export interface WindowOrder extends RunOptions {
  readonly days: readonly string[];
  readonly hours: string;
  readonly timeZone: string;
}

/** The answer of the control method `reboot.start`. */
export interface RebootPlan {
  /** In their order. */
  readonly machines: readonly PlannedReboot[];
  /** Absent after a dry run. */
  readonly run?: RunReport | undefined;
}

const common = { restricted: "refuse", action: "order or see reboots" } as const;
const flagOf = (value: unknown, field: string, flag: string): string | false => fieldOf(value, field) === true && flag;

export const startReboots: Command<RebootOrder, RebootPlan> = defineCommand<RebootOrder, RebootPlan>({
  ...common,
  name: "reboot.start",
  input: (v) =>
    v.strictObject({
      nodes: v.nullish(v.array(v.string())),
      all: v.nullish(v.boolean()),
      dryRun: v.nullish(v.boolean()),
      allowsDowntime: v.nullish(v.boolean()),
      timeoutMs: v.optional(v.number()),
    }),
  audit: {
    input: (given) => ({
      resource: joinWords([
        flagOf(given, "dryRun", "--dry-run"),
        flagOf(given, "all", "--all"),
        flagOf(given, "allowsDowntime", "--allow-downtime"),
        auditFields("nodes")(given).resource,
      ]),
    }),
  },
});

type StatusInput = { readonly isFollowing?: boolean };

export const rebootStatus: Command<StatusInput, RebootReport> = defineCommand<StatusInput, RebootReport>({
  ...common,
  name: "reboot.status",
  // The command that follows a run asks twice a second.
  audit: { skips: (given) => fieldOf(given, "isFollowing") === true },
});

export const cancelReboots: Command<void, RebootReport> = defineCommand({ ...common, name: "reboot.cancel" });

type WindowInput = { readonly window?: WindowOrder | undefined };

/** Without a window, it turns that off. */
export const setRebootWindow: Command<WindowInput, RebootReport> = defineCommand<WindowInput, RebootReport>({
  ...common,
  name: "reboot.window",
  input: (v) =>
    v.strictObject({
      window: v.optional(
        v.strictObject({
          days: v.array(v.string()),
          hours: v.string(),
          timeZone: v.string(),
          allowsDowntime: v.nullish(v.boolean()),
          timeoutMs: v.optional(v.number()),
        }),
      ),
    }),
  audit: {
    input(given) {
      const window = fieldOf(given, "window");
      const { resource = "off" } = auditFields("days", "hours", "timeZone")(window);
      return { resource: joinWords([resource, flagOf(window, "allowsDowntime", "--allow-downtime")]) };
    },
  },
});
