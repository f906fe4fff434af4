/** The control methods that the daemon adds to those of its node. */
import { type Command, defineCommand } from "@revoada/service-kit/internal/command";
import type { ReloadReport } from "./reload.ts";

export const reloadSettings: Command<void, ReloadReport> = defineCommand({ name: "reload" });
