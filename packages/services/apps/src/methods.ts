/** The methods behind `revoada apps`, for the daemon and the command line. */
import type { App, AppsQuestion, AppsReport } from "@revoada/fabric";
import { type Command, defineCommand, type SchemaBuilder } from "@revoada/service-kit/internal/command";
import { dayMs, fieldOf } from "@revoada/utils";
import { questionSchema } from "./question.ts";

const maxMuteMs = 3650 * dayMs;

export type MutedApp = Pick<App, "id" | "name" | "isMuted" | "mutedUntilMs">;

interface MuteOrder {
  readonly name: string;
  /** Without it, the mute has no end. */
  readonly forMs?: number | undefined;
}

const appName = (v: SchemaBuilder) => v.pipe(v.string(), v.nonEmpty(), v.maxLength(512));

export const reportApps: Command<AppsQuestion, AppsReport> = defineCommand<AppsQuestion, AppsReport>({
  name: "apps.report",
  input: questionSchema,
  // Without details it is a part of `health` or of a restore, which have records of their own.
  audit: { skips: (parameters) => fieldOf(parameters, "details") !== true },
});

export const muteApp: Command<MuteOrder, MutedApp> = defineCommand<MuteOrder, MutedApp>({
  name: "apps.mute",
  audit: ["name"],
  input(v) {
    const isInRange = v.check(
      (forMs: number) => forMs > 0 && forMs <= maxMuteMs,
      "expected more than zero, and at most ten years",
    );
    return v.strictObject({ name: appName(v), forMs: v.optional(v.pipe(v.number(), isInRange)) });
  },
});

export const unmuteApp: Command<Pick<MuteOrder, "name">, MutedApp> = defineCommand({
  name: "apps.unmute",
  audit: ["name"],
  input: (v) => v.strictObject({ name: appName(v) }),
});
