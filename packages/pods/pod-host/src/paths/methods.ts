import { type Command, defineCommand } from "@revoada/service-kit";
import type { NetworkReport } from "./report.ts";

/** The method behind `revoada network check`. */
export const networkCheck: Command<void, NetworkReport> = defineCommand({ name: "network.check" });
